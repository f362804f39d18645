import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage
import StarlingTrie

/// A chain whose headers have the root of receipts and the hash of access lists.
struct Records {
    /// With the records.
    let full = ChainStore(MemoryStore())
    /// Without the records.
    let bare = ChainStore(MemoryStore())
    let receipts: [[Receipt]]
    let count: Int

    init(_ receipts: [[Receipt]]) throws {
        self.receipts = receipts
        count = receipts.count
        var rich = WriteBatch()
        var poor = WriteBatch()
        var parent = Hash32.zero
        for (index, list) in ([[]] + receipts).enumerated() {
            var header = Header()
            header.number = UInt64(index)
            header.parentHash = parent
            header.gasUsed = 30_000_000 + UInt64(list.flatMap(\.logs).reduce(0) { $0 + 8 * $1.data.count })
            header.receiptsRoot = OrderedTrie.root(of: list.map(\.consensusEncoding))
            header.baseFeePerGas = 1
            header.withdrawalsRoot = .emptyTrieRoot
            header.blobGasUsed = 0
            header.excessBlobGas = 0
            header.parentBeaconBlockRoot = .zero
            header.requestsHash = .emptyRequestsHash
            header.blockAccessListHash = Keccak256.hash(Self.accessList(index))
            header.slotNumber = UInt64(index)
            let block = Block(header: header, body: BlockBody(withdrawals: []))
            parent = block.hash
            rich.put(block: block, receipts: list, totalDifficulty: 0)
            rich.put(accessList: Self.accessList(index), number: block.number, hash: block.hash)
            poor.put(block: block, receipts: nil, totalDifficulty: 0)
            rich.putCanonical(block)
            poor.putCanonical(block)
        }
        try full.store.write(rich, durable: false)
        try bare.store.write(poor, durable: false)
    }

    static func accessList(_ index: Int) -> [UInt8] { index % 3 == 0 ? [0xc0] : [0xc1, UInt8(index % 100)] }
}
