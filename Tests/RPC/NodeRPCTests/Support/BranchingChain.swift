import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

/// Writes a chain into a store that often changes its mind: blocks of one transaction with one log.
struct BranchingChain {
    let store: ChainStore
    /// The canonical chain, without the genesis block.
    private(set) var blocks: [Block] = []
    /// The number of blocks that have left it.
    private(set) var removedCount = 0
    private var random: NodeRandom
    private let genesis: Hash32
    private let transaction = EthMethodTests.transfer()

    static let contract = DevAccounts.address(5)

    init(_ store: ChainStore, seed: UInt64) throws {
        (self.store, random) = (store, NodeRandom(seed: seed))
        genesis = try #require(try store.head()).hash
    }

    var head: Block? { blocks.last }

    /// Adds a block; one time of ten in the place of up to seven others, and with one more after them.
    mutating func advance() throws {
        var batch = WriteBatch()
        let undone = random.next() % 10 == 0 ? min(blocks.count, Int(random.next() % 7) + 1) : 0
        for _ in 0..<undone { batch.deleteCanonical(blocks.removeLast()) }
        removedCount += undone
        for _ in 0...undone {
            var header = Header()
            header.number = UInt64(blocks.count + 1)
            header.parentHash = blocks.last?.hash ?? genesis
            header.extraData = (0..<8).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            let log = Log(address: Self.contract, topics: [header.parentHash], data: [1])
            let receipt = Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 21_000, logs: [log])
            header.logsBloom = receipt.bloom
            let block = Block(header: header, body: BlockBody(transactions: [transaction]))
            batch.put(block: block, receipts: [receipt], totalDifficulty: 1)
            batch.putCanonical(block)
            blocks.append(block)
        }
        if let head { batch.putHead(head.hash) }
        try store.store.write(batch, durable: false)
    }
}
