import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import StarlingTrie

/// Writes blocks of token transfers whose bodies and receipts match their headers. The transactions have random signatures, and
/// aren't executed.
struct GeneratedHistory {
    private static let transactionsPerBlock: UInt64 = 200
    private static let transactionGas: UInt64 = 50_000

    private var parent: Block
    private var random: NodeRandom = NodeRandom(seed: 2)

    init(after genesis: Block) { parent = genesis }

    /// Makes the last block the head, and the stored state its state.
    ///
    /// - Parameter root: the root of that state, which all blocks get.
    mutating func write(blocks: Int, root: Hash32, to store: any KeyValueStore) throws {
        for _ in 0..<blocks { try store.write(try addBlock(root: root), durable: false) }
        var batch: WriteBatch = WriteBatch()
        batch.putHead(parent.hash)
        batch.finishState(after: BlockID(number: parent.number, hash: parent.hash), root: root)
        try store.write(batch, durable: true)
    }

    private mutating func addBlock(root: Hash32) throws(RLPError) -> WriteBatch {
        var body: BlockBody = BlockBody(withdrawals: [])
        var receipts: [Receipt] = []
        var header: Header = parent.header
        header.logsBloom = Bloom()
        for count in 1...Self.transactionsPerBlock {
            let (transaction, log): (Transaction, Log) = try transfer()
            let receipt: Receipt = Receipt(
                type: 2, status: .succeeded, cumulativeGasUsed: count * Self.transactionGas, logs: [log])
            body.transactions.append(transaction)
            receipts.append(receipt)
            header.logsBloom.formUnion(receipt.bloom)
        }
        header.parentHash = parent.hash
        header.number += 1
        header.timestamp += 12
        header.gasUsed = Self.transactionsPerBlock * Self.transactionGas
        header.stateRoot = root
        header.transactionsRoot = OrderedTrie.root(of: body.transactions.map(\.encoded))
        header.receiptsRoot = OrderedTrie.root(of: receipts.map(\.consensusEncoding))
        parent = Block(header: header, body: body)
        var batch: WriteBatch = WriteBatch()
        batch.put(block: parent, receipts: receipts, totalDifficulty: .zero)
        batch.putCanonical(parent)
        return batch
    }

    /// Returns a call of one of 256 tokens, and its log.
    private mutating func transfer() throws(RLPError) -> (Transaction, Log) {
        let token: [UInt8] = Array(repeating: UInt8(truncatingIfNeeded: random.next()), count: 20)
        let (sender, recipient, amount) = (word(bytes: 20), word(bytes: 20), word(bytes: 8))
        var writer: RLPWriter = RLPWriter(prefix: [2])
        writer.list { list in
            // The chain ID, the nonce, both fee caps, and the gas limit.
            for number: UInt64 in [1, random.next() % 200, 1, 1_000_000_000, Self.transactionGas] { list.write(number) }
            list.write(token)
            list.write(UInt64(0))
            list.write([0xa9, 0x05, 0x9c, 0xbb] + recipient + amount)
            list.writeEmptyList()
            list.write(UInt64(0))
            for _ in 0..<2 { list.write([1] + random.bytes(31)) }
        }
        let topics: [Hash32] = [Hash32.emptyCodeHash.bytes, sender, recipient].compactMap { Hash32($0) }
        let log: Log = Log(address: Address(token) ?? Address(), topics: topics, data: amount)
        return (try Transaction(encoded: writer.bytes), log)
    }

    private mutating func word(bytes: Int) -> [UInt8] { Array(repeating: 0, count: 32 - bytes) + random.bytes(bytes) }
}
