import StarlingBlocks
import StarlingEthCrypto
import StarlingGossip
import StarlingKeyValue
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

/// Values that never change, so that only a change of an encoding changes a hash.
enum Samples {
    static let keys: [PrivateKey] = (1...4).compactMap { try? PrivateKey([UInt8](repeating: $0, count: 32)) }
    static let addresses = keys.map(\.publicKey.address)
    static let hashes = (0..<4).map { Keccak256.hash([$0 as UInt8]) }
    static let now = Instant(unixSeconds: 1_800_000_000)
    static let endpoint = Endpoint(ip: .v4(0x0808_0404), port: 30_303)

    static let transactions: [Transaction] = [
        LegacyTransaction(nonce: 1, gasPrice: 2, gasLimit: 21_000, to: addresses[1], value: 3)
            .signed(by: keys[0], chainID: 7),
        AccessListTransaction(
            chainID: 7, nonce: 2, gasPrice: 1, gasLimit: 50_000, to: addresses[1], value: 1,
            accessList: [AccessListEntry(address: addresses[2], storageKeys: [hashes[0]])]
        ).signed(by: keys[0]),
        DynamicFeeTransaction(
            chainID: 7, nonce: 3, maxPriorityFeePerGas: 1, maxFeePerGas: 2, gasLimit: 90_000, to: nil, data: [0x60, 0]
        ).signed(by: keys[0]),
        SetCodeTransaction(
            chainID: 7, nonce: 4, maxPriorityFeePerGas: 1, maxFeePerGas: 2, gasLimit: 90_000, to: addresses[1],
            value: 0,
            authorizations: [Authorization(chainID: 7, address: addresses[2], nonce: 0, signedBy: keys[1])]
        ).signed(by: keys[0]),
    ]

    static func block(_ number: UInt64, parent: Hash32 = hashes[1]) -> Block {
        var header = Header()
        header.parentHash = parent
        header.beneficiary = addresses[0]
        header.stateRoot = hashes[2]
        header.difficulty = 2
        header.number = number
        header.gasLimit = 30_000_000
        header.gasUsed = 21_000
        header.timestamp = 1_800_000_000
        header.extraData = [1, 2, 3]
        header.baseFeePerGas = 7
        header.withdrawalsRoot = .emptyTrieRoot
        let withdrawal = Withdrawal(index: 1, validatorIndex: 2, address: addresses[1], amount: 3)
        return Block(header: header, body: BlockBody(transactions: transactions, withdrawals: [withdrawal]))
    }

    static let receipts = [
        Receipt(type: 0, status: .failed, cumulativeGasUsed: 21_000),
        Receipt(
            type: 2, status: .succeeded, cumulativeGasUsed: 50_000,
            logs: [Log(address: addresses[1], topics: [hashes[0]], data: [1, 2])]),
    ]

    static let record: NodeRecord? = {
        var draft = NodeRecordDraft()
        draft.setAddress(endpoint.ip)
        draft.set(NodeRecord.Key.tcp, integer: UInt64(endpoint.port))
        draft.set(NodeRecord.Key.udp, integer: UInt64(endpoint.port))
        return try? draft.signed(seq: 5, by: keys[0])
    }()
}

extension RLPEncodable {
    /// The encoding alone, for samples.
    var sample: [UInt8] { rlp }
}
