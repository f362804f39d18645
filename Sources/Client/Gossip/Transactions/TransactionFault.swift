import StarlingDevP2P

/// The rules that a peer can break in transaction gossip.
enum TransactionFault {
    case badPush, badResponse, excess, unrequested, misannounced, unpayable, falseCells, shortIDs
    case invalid(PoolError)
    case malformed(WireError)
}

extension TransactionGossipAction {
    static func fault(_ fault: TransactionFault, by peer: Peer) -> Self {
        func report(_ offence: Offence, _ message: String, _ rule: String) -> Self {
            .offence(offence.detailed(rule, in: message), by: peer)
        }
        return switch fault {
        case .badPush: report(.protocolBreach, "Transactions", "a transaction is repeated or has blobs")
        case .badResponse:
            report(.protocolBreach, "PooledTransactions", "a transaction is repeated, or has another version's form")
        case .excess: report(.protocolBreach, "PooledTransactions", "more transactions than were requested")
        case .unrequested: report(.unsolicitedResponse, "PooledTransactions", "a transaction wasn't requested")
        case .misannounced:
            report(.protocolBreach, "NewPooledTransactionHashes", "the type or size differs from the transaction's")
        case .unpayable: report(.spam, "Transactions", "nearly all transactions are unpayable")
        case .falseCells: report(.protocolBreach, "Cells", "the cells don't match the request or their proofs")
        case .shortIDs: .offence(.protocolBreach.detailed(in: "short IDs", of: "st.txids"), by: peer)
        case .invalid(let error): report(.invalidTransaction, "Transactions or PooledTransactions", "\(error)")
        case .malformed(let error): report(error.offence, "Transactions or PooledTransactions", "\(error)")
        }
    }
}
