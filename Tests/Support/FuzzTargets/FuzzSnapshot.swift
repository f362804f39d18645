import StarlingArchives
import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingStorage

/// A genesis state with accounts, storage and bytecode.
private let snapshotSource: ChainStore = {
    var alloc = FixedChain.genesis.alloc
    for (index, slotCount) in [1, 12].enumerated() {
        alloc[index].account.code = Seeds.noise(20, UInt64(index))
        for slot in (0..<slotCount).map({ Keccak256.hash([UInt8($0)]) }) { alloc[index].account.storage[slot] = slot }
    }
    let genesis = Genesis(config: FixedChain.genesis.config, gasLimit: 30_000_000, difficulty: .one, alloc: alloc)
    let chain = ChainStore(MemoryStore())
    _ = try? GenesisState.commit(genesis, into: chain)
    return chain
}()

/// State snapshots: an import gives exactly the header's state, or writes no state.
func fuzzSnapshot(_ bytes: [UInt8]) throws(BrokenProperty) {
    // Other first bytes could start a decompression program.
    guard bytes.first == UInt8(ascii: "s") else { return }
    let directory = FuzzDirectory()
    defer { withExtendedLifetime(directory) {} }
    guard let header = try? snapshotSource.header(number: 0) else { throw BrokenProperty("there is no genesis block") }
    let target = ChainStore(MemoryStore())
    let block = Block(header: header, body: BlockBody())
    var batch = WriteBatch()
    batch.put(block: block, receipts: [], totalDifficulty: 1)
    batch.putCanonical(block)
    batch.putHead(block.hash)
    try? target.store.write(batch, durable: false)
    let path = try directory.write(bytes, as: "snapshot")
    let isImported = (try? StateSnapshot.import(path, into: target)) != nil
    try require(stateRows(target) == (isImported ? stateRows(snapshotSource) : []), "the stored state is wrong")
    try require(isImported || !Seeds.snapshots.contains(bytes), "an exported snapshot is refused")
}

private func stateRows(_ chain: ChainStore) -> [[UInt8]] {
    var rows: [[UInt8]] = []
    for column in [Column.accounts, .slots, .trieNodes, .code] {
        try? chain.store.scan(column) { key, value in
            rows.append(key + value)
            return true
        }
    }
    return rows
}

extension Seeds {
    /// Small ranges need proofs.
    static let snapshots: [[UInt8]] = [300, 100_000].compactMap { rangeBytes in
        let directory = FuzzDirectory()
        _ = try? StateSnapshot.export(
            from: snapshotSource, block: 0, to: directory.path("file"), rangeBytes: rangeBytes
        ) {
            _, _, _ in true
        }
        return directory.read("file")
    }
}
