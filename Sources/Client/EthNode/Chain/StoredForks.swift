package import Chain
package import KeyValue
import Primitives
import RLP
import Storage

/// The fork schedule that a store's chain was built with, stored next to it. If the genesis gets a fork below the
/// head, the node's own chain becomes invalid (go-ethereum's `CheckCompatible`).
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

    /// Returns the config without its new BPO forks if they change no stored block, and otherwise the config itself.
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

    /// Returns an error message for the first changed fork that the chain has already passed; nil if there is none.
    func conflict(with config: ChainConfig, head: Header) -> String? {
        for (fields, at, unit) in [
            (ChainConfig.blockForks, head.number, "block"), (ChainConfig.timeForks, head.timestamp, "time"),
        ] {
            for fork in fields {
                let (old, new) = (forks[fork.key], config[keyPath: fork.path])
                guard old != new, [old, new].contains(where: { $0.map { $0 <= at } ?? false }) else { continue }
                let was = old.map { "with \(fork.key) \($0)" } ?? "without it"
                let wanted = new.map { "has \(fork.key) \($0)" } ?? "has no \(fork.key)"
                return
                    "the genesis \(wanted), but the chain in the datadir was built \(was), and is already at "
                    + "block \(head.number): schedule the fork for a \(unit) after the head, or use another --datadir"
            }
        }
        return nil
    }
}
