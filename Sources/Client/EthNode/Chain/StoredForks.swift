package import StarlingBlocks
package import StarlingKeyValue
import StarlingRLP
import StarlingStorage

/// The fork schedule that a store's chain was built with, kept in the same store. Scheduling a fork below the head
/// would invalidate the node's own chain (go-ethereum's `CheckCompatible`).
package struct StoredForks {
    private static let key = Array("forks".utf8)

    private let forks: [String: UInt64]

    /// Nil if the store was written by an earlier version, which didn't store the forks.
    package init?(_ store: any KeyValueStore) throws(StorageError) {
        guard let bytes = try store.get(Self.key, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            var forks: [String: UInt64] = [:]
            while !list.isAtEnd {
                let name = String(decoding: try list.readBytes(), as: UTF8.self)
                forks[name] = try list.read(UInt64.self)
            }
            self.forks = forks
        } catch {
            throw .malformedRecord(.metadata, key: Self.key, error)
        }
    }

    /// Replaces the stored forks by those of a config.
    static func write(_ config: ChainConfig, to store: any KeyValueStore) throws(StorageError) {
        var writer = RLPWriter()
        writer.list { list in
            for fork in ChainConfig.blockForks + ChainConfig.timeForks {
                guard let at = config[keyPath: fork.path] else { continue }
                list.write(Array(fork.key.utf8))
                list.write(at)
            }
        }
        var batch = WriteBatch()
        batch.put(.metadata, key, writer.bytes)
        try store.write(batch, durable: true)
    }

    /// Whether a config has the stored forks.
    package func matches(_ config: ChainConfig) -> Bool {
        (ChainConfig.blockForks + ChainConfig.timeForks).allSatisfy { forks[$0.key] == config[keyPath: $0.path] }
    }

    /// Returns the config without its newly added blob-parameter-only (BPO) forks if they change no stored block, and
    /// otherwise the config itself.
    ///
    /// A node that has missed such a fork follows the chain until the blob parameters first make a difference.
    func omittingHarmlessForks(
        of config: ChainConfig, head: Header, _ chain: ChainStore
    ) throws(StorageError) -> ChainConfig {
        let added = ChainConfig.timeForks.filter { $0.key.hasPrefix("bpo") && forks[$0.key] == nil }
        guard let start = added.compactMap({ config[keyPath: $0.path] }).min() else { return config }
        var old = config
        for fork in added { old[keyPath: fork.path] = nil }
        var header = head
        while header.timestamp >= start {
            guard let parent = try chain.header(header.parentHash),
                let blobs = BlobGas.parameters(at: header.timestamp, config: config),
                (header.blobGasUsed ?? 0) / GasRules.gasPerBlob <= blobs.max,
                header.excessBlobGas == BlobGas.nextExcess(parent: parent, time: header.timestamp, config: config),
                BlobGas.price(of: header, config: config) == BlobGas.price(of: header, config: old)
            else { return config }
            header = parent
        }
        return old
    }

    /// A fork whose activation differs from the stored one.
    private struct Change {
        let key: String
        let isTime: Bool
        let old: UInt64?
        let new: UInt64?

        /// The block number or time from which the rules differ.
        var start: UInt64 { min(old ?? .max, new ?? .max) }
    }

    /// Returns an error message for the earliest changed fork that the chain has already passed; nil if there is none.
    func conflict(with config: ChainConfig, head: Header, _ chain: ChainStore) throws(StorageError) -> String? {
        for (fields, isTime) in [(ChainConfig.blockForks, false), (ChainConfig.timeForks, true)] {
            let changes =
                fields
                .map { Change(key: $0.key, isTime: isTime, old: forks[$0.key], new: config[keyPath: $0.path]) }
                .filter { $0.old != $0.new && $0.start <= (isTime ? head.timestamp : head.number) }
                // No stored block has the rules that Starling lacks, so such a fork can be postponed.
                .filter { change in
                    change.new ?? .max <= head.timestamp
                        || !ChainConfig.unsupportedForks.contains { $0.key == change.key }
                }
            guard let change = changes.min(by: { $0.start < $1.start }) else { continue }
            let was = change.old.map { "with \(change.key) \($0)" } ?? "without it"
            let wanted = change.new.map { "has \(change.key) \($0)" } ?? "has no \(change.key)"
            return "the genesis \(wanted), but the chain in the datadir was built \(was), and is already at "
                + "block \(head.number): \(try remedy(for: change, chain))"
        }
        return nil
    }

    private func remedy(for change: Change, _ chain: ChainStore) throws(StorageError) -> String {
        var undo = "schedule the fork for a \(change.isTime ? "time" : "block") after the head"
        if let old = change.old {
            undo = "use the genesis file that has \(change.key) \(old)"
            if change.isTime {
                undo = "pass --override.\(change.key.dropLast(4)) \(old) at every start, or \(undo)"
            }
        }
        guard change.new != nil else { return undo }
        guard change.start > 0,
            let last = change.isTime ? try ChainTail(chain).lastBlock(before: change.start) : change.start - 1
        else { return "\(undo), or use another --datadir" }
        var adopt = Self.rewindRemedy(before: change.start, isTime: change.isTime)
        if case .pruned = try chain.rewindObstacle(to: last) {
            adopt = "restore a backup or sync into another --datadir, because block \(last) is too old for 'db rewind'"
        }
        return "if the rest of the network follows the new schedule, \(adopt); otherwise \(undo)"
    }

    /// The remedy for blocks that were imported under the wrong rules, from a time or block number on.
    static func rewindRemedy(before start: UInt64, isTime: Bool) -> String {
        "delete the blocks since the fork with 'starling db rewind \(isTime ? "--before \(start)" : "\(max(1, start) - 1)")' "
            + "(add this node's --datadir, and --genesis or --network), so that the node syncs them again"
    }
}
