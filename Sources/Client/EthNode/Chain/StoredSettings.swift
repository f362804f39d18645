import StarlingBlocks
import StarlingEngines
import StarlingKeyValue
import StarlingRLP
import StarlingStorage

/// The settings besides the forks (`StoredForks`) that a store's blocks were validated with.
///
/// The genesis hash doesn't cover them, so an edit would otherwise show only when a new node fails to sync. Timeouts and
/// empty-block periods aren't included: no block's validity depends on them.
struct StoredSettings: Equatable {
    /// A setting and the block from which it applies.
    struct Key: Hashable, Comparable {
        let name: String
        var block: UInt64 = 0

        static func < (left: Key, right: Key) -> Bool { (left.block, left.name) < (right.block, right.name) }
    }

    /// The name of the period of Clique and QBFT.
    static let periodName: String = "blockperiodseconds"
    private static let recordKey: [UInt8] = Array("settings".utf8)

    private(set) var values: [Key: String] = [:]

    init(_ config: ChainConfig, rules: any ConsensusRules) {
        set("chainId", config.chainID)
        set("fixeddifficulty", config.fixedDifficulty)
        if config.zeroBaseFee { set("zeroBaseFee", true) }
        if config.fixedBaseFee { set("fixedBaseFee", true) }
        // A development chain sets both size limits from a flag, and no other node syncs it, so its limit isn't stored.
        if config.initCodeSizeLimit == nil { set("contractSizeLimit", config.contractSizeLimit) }
        if let qbft = (rules as? QBFTRules)?.config {
            set(Self.periodName, qbft.period)
            set("epochlength", qbft.epoch)
        } else if let clique = (rules as? CliqueRules)?.config {
            set(Self.periodName, clique.period)
            set("clique.epoch", clique.epoch)
            set("clique.createemptyblocks", clique.createsEmptyBlocks)
        } else {
            // Store the settings that `GenesisValidators` and proof of work read. Only an engine can interpret its
            // others.
            for (name, section) in config.initialSections {
                for (key, value) in section.numbers where key == "period" || key.lowercased().hasPrefix("weight.") {
                    set("\(name).\(key.lowercased())", value)
                }
            }
            return
        }
        for transition in config.transitions {
            for (name, value) in transition.settings.values where name == Self.periodName || name == "validators" {
                values[Key(name: name, block: transition.block)] = value
            }
        }
    }

    private mutating func set(_ name: String, _ value: (some CustomStringConvertible)?) {
        values[Key(name: name)] = value?.description
    }

    /// Reads the stored settings; nil if only earlier versions, which didn't store them, have opened the store.
    init?(_ store: any KeyValueStore) throws(StorageError) {
        guard let bytes = try store.get(Self.recordKey, in: .metadata) else { return nil }
        do throws(RLPError) {
            var reader = RLPReader(bytes)
            var list = try reader.readList()
            while !list.isAtEnd {
                let key = Key(name: String(decoding: try list.readBytes(), as: UTF8.self), block: try list.read())
                values[key] = String(decoding: try list.readBytes(), as: UTF8.self)
            }
        } catch {
            throw .malformedRecord(.metadata, key: Self.recordKey, error)
        }
    }

    func write(to store: any KeyValueStore) throws(StorageError) {
        var writer = RLPWriter()
        writer.list { list in
            for (key, value) in values.sorted(by: { $0.key < $1.key }) {
                list.write(Array(key.name.utf8))
                list.write(key.block)
                list.write(Array(value.utf8))
            }
        }
        var batch = WriteBatch()
        batch.put(.metadata, Self.recordKey, writer.bytes)
        try store.write(batch, durable: true)
    }

    /// The minimum seconds between a block of Clique or QBFT and its parent; 0 for another consensus.
    func period(at number: UInt64) -> UInt64 {
        values.filter { $0.key.name == Self.periodName && $0.key.block <= number }
            .max { $0.key < $1.key }.flatMap { UInt64($0.value) } ?? 0
    }
}
