import StarlingBlocks
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// Writes random accounts and slots in key order, without preimages and tries. Memory doesn't grow with the state.
///
/// A quarter of the entries are accounts, and every twentieth account is a contract. These contracts have 3 to 49,152 slots, which
/// are 30 % of the entries. The other 45 % are the slots of a few huge contracts.
struct GeneratedState {
    private static let contractInterval: Int = 20
    /// This many contracts share their bytecode.
    private static let codeCopies: Int = 16
    private static let codeBytes: Int = 2_048
    /// The number of keys that are sorted together.
    private static let bucketSize: Int = 4_096

    private let store: any KeyValueStore
    private let genesis: Genesis
    private var accounts: SortedTableWriter
    private var slots: SortedTableWriter
    private var random: NodeRandom = NodeRandom(seed: 1)
    private var codeHash: Hash32 = .emptyCodeHash

    /// Deletes the stored state.
    init(_ chain: ChainStore, _ genesis: Genesis) throws(StorageError) {
        store = chain.store
        self.genesis = genesis
        accounts = SortedTableWriter(store: store, column: .accounts)
        slots = SortedTableWriter(store: store, column: .slots)
        var batch: WriteBatch = WriteBatch()
        batch.deleteState()
        try store.write(batch, durable: true)
        try chain.compactState()
    }

    /// Writes `entries` accounts and slots, including the genesis accounts.
    ///
    /// - Parameter contracts: the huge contracts. Each has half the slots of the one before, except the last, which has as many.
    mutating func write(entries: Int, contracts: [Address]) throws(StorageError) {
        let count: Int = entries / 4 - genesis.alloc.count
        var rest: Int = (0..<count).reduce(entries - entries / 4) { $0 - Self.slotCount(ofAccount: $1) }
        var huge: [(hash: Hash32, slots: Int)] = []
        for contract in contracts {
            let share: Int = contract == contracts.last ? rest : rest / 2
            huge.append((Keccak256.hash(contract), share))
            rest -= share
        }
        huge.sort { $0.hash > $1.hash }
        var index: Int = 0
        for bucket in 0..<Self.buckets(count) {
            for hash in hashes(inBucket: bucket, of: count) {
                while let next = huge.last, next.hash < hash { try writeSlots(huge.removeLast().slots, of: next.hash) }
                try writeAccount(index, at: hash)
                index += 1
            }
        }
        while let next = huge.popLast() { try writeSlots(next.slots, of: next.hash) }
        try accounts.finishFile()
        try slots.finishFile()
        try writeGenesisAccounts()
    }

    /// Half of the contracts have 3 slots, a quarter 6, an eighth 12, and so on.
    private static func slotCount(ofAccount index: Int) -> Int {
        index.isMultiple(of: contractInterval) ? 3 << min(14, (index / contractInterval + 1).trailingZeroBitCount) : 0
    }

    private mutating func writeAccount(_ index: Int, at hash: Hash32) throws(StorageError) {
        var account: Account = Account(nonce: random.next() % 200, balance: UInt256(random.next()))
        if index.isMultiple(of: Self.contractInterval * Self.codeCopies) {
            let code: [UInt8] = random.bytes(Self.codeBytes)
            codeHash = Keccak256.hash(code)
            var batch: WriteBatch = WriteBatch()
            batch.put(code: code, hash: codeHash)
            try store.write(batch, durable: false)
        }
        if index.isMultiple(of: Self.contractInterval) {
            account.codeHash = codeHash
            try writeSlots(Self.slotCount(ofAccount: index), of: hash)
        }
        try accounts.add(hash.bytes, account.slim)
    }

    /// A quarter of the values have 20 bytes, like an address, and the others up to 8.
    private mutating func writeSlots(_ count: Int, of account: Hash32) throws(StorageError) {
        var key: [UInt8] = account.bytes + account.bytes
        for bucket in 0..<Self.buckets(count) {
            for hash in hashes(inBucket: bucket, of: count) {
                hash.withUnsafeBytes { key.replaceSubrange(32..., with: $0) }
                var value: RLPWriter = RLPWriter()
                let number: UInt64 = random.next()
                if number.isMultiple(of: 4) {
                    value.write([1] + random.bytes(19))
                } else {
                    value.write(number >> (number % 64) | 1)
                }
                try slots.add(key, value.bytes)
            }
        }
    }

    private func writeGenesisAccounts() throws(StorageError) {
        var batch: WriteBatch = WriteBatch()
        for entry in genesis.alloc {
            var account: Account = Account(nonce: entry.account.nonce, balance: entry.account.balance)
            account.codeHash = Keccak256.hash(entry.account.code)
            batch.put(account: account, at: Keccak256.hash(entry.address))
        }
        try store.write(batch, durable: false)
    }

    private static func buckets(_ count: Int) -> Int { max(1, count / bucketSize) }

    /// Returns one bucket of `count` uniformly distributed hashes, in ascending order.
    private mutating func hashes(inBucket bucket: Int, of count: Int) -> [Hash32] {
        let buckets: Int = Self.buckets(count)
        let width: UInt64 = .max / UInt64(buckets)
        return (count * bucket / buckets..<count * (bucket + 1) / buckets).map { _ in
            let prefix: UInt64 = UInt64(bucket) * width + random.next(upperBound: width)
            let words = (prefix.bigEndian, random.next(), random.next(), random.next())
            return Hash32(filledBy: { bytes in withUnsafeBytes(of: words) { bytes.copyMemory(from: $0) } })
        }.sorted()
    }
}

/// Bulk-loads a table as files of RocksDB's usual size.
private struct SortedTableWriter {
    private static let fileBytes: Int = 64 << 20

    private let store: any KeyValueStore
    private let column: Column
    private var loader: (any SortedLoader)?
    private var bytes: Int = 0

    init(store: any KeyValueStore, column: Column) {
        self.store = store
        self.column = column
    }

    mutating func add(_ key: [UInt8], _ value: [UInt8]) throws(StorageError) {
        if loader == nil { loader = try store.loader(for: column) }
        try loader?.add(key[...], value[...])
        bytes += key.count + value.count
        if bytes >= Self.fileBytes { try finishFile() }
    }

    mutating func finishFile() throws(StorageError) {
        try loader?.finish()
        loader = nil
        bytes = 0
    }
}
