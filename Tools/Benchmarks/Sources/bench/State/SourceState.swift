import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingRocksStore
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// A state in a database of its own, which peers can fetch.
struct SourceState {
    /// One contract has this many slots, in states that have any.
    static let slotsPerContract = 4_000

    let store: RocksStore
    let pivot: StatePivot
    let accounts: Int
    let slots: Int

    /// - Parameter slots: the number of all accounts' slots. With 0, no account is a contract.
    init(folder: String, accounts: Int, slots: Int = 0) throws {
        (self.accounts, self.slots) = (accounts, slots)
        store = try RocksStore.open(path: folder, columns: ChainStore.columns)
        var random = NodeRandom(seed: 12)
        let contracts = slots / Self.slotsPerContract
        let (accountStep, slotStep) = (UInt64.max / UInt64(accounts), UInt64.max / UInt64(Self.slotsPerContract))
        let accountLoader = try store.loader(for: .accounts)
        for number in 0..<accounts {
            let account = Account(balance: UInt256(random.next() >> 8))
            try accountLoader.add(Self.key(number, of: accountStep).bytes[...], account.slim[...])
        }
        try accountLoader.finish()
        let slotLoader = try store.loader(for: .slots)
        for number in 0..<contracts * Self.slotsPerContract {
            let (contract, slot) = number.quotientAndRemainder(dividingBy: Self.slotsPerContract)
            var value = RLPWriter()
            value.write(UInt64(1 + slot))
            let key = Self.key(contract, of: accountStep).bytes + Self.key(slot, of: slotStep).bytes
            try slotLoader.add(key[...], value.bytes[...])
        }
        try slotLoader.finish()
        let chain = ChainStore(store)
        var scan: StateScan = .init()
        guard let root = try chain.buildTries(&scan, { _, _ in true }) else { throw BenchFailure.unexpected("no root") }
        let block = BlockID(number: 1, hash: Keccak256.hash([1]))
        var batch = WriteBatch()
        batch.finishState(after: block, root: root)
        batch.put(.numbers, block.hash.bytes, [0, 0, 0, 0, 0, 0, 0, 1])
        try store.write(batch, durable: true)
        pivot = StatePivot(block: block, root: root)
    }

    /// Hashes in ascending order, spread as evenly as real ones.
    private static func key(_ index: Int, of step: UInt64) -> Hash32 {
        var bytes = Keccak256.hash(withUnsafeBytes(of: index) { Array($0) }).bytes
        withUnsafeBytes(of: (UInt64(index) * step).bigEndian) { bytes.replaceSubrange(0..<8, with: $0) }
        return Hash32(bytes) ?? .zero
    }
}
