import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingGossip
import StarlingLab
import StarlingSimulator
import StarlingStorage

extension SimulatedNode {
    /// Nil if the node lacks the data, or its disk fails.
    func answer(_ question: Survey.Question) -> Survey.Answer? {
        let store = ChainStore(store)
        switch question {
        case .block(let number):
            guard let hash = try? store.canonicalHash(number), let block = try? store.block(hash) else { return nil }
            return .block(hash, transactions: block.transactions.map(\.hash))
        case .nextNonce(let address):
            guard var world = try? WorldState(after: chain.status.head.hash, in: store) else { return nil }
            return try? .nonce(chain.transactionPool.nextNonce(of: address) ?? world.account(address)?.nonce ?? 0)
        case .success(let hash):
            guard let location = try? store.transactionLocation(hash),
                let receipts = try? store.receipts(location.blockHash)
            else { return nil }
            return .success(receipts[location.index].status == .succeeded)
        }
    }
}
