import StarlingBlocks
import StarlingPrimitives

/// A change to the settings or the validator set that the genesis file schedules: a section `qbft@BLOCK` of the config.
struct QBFTTransition: Sendable {
    /// The first block that it applies to, or the timestamp of that block's parent.
    let block: UInt64
    let isTimestamp: Bool
    /// The settings that change.
    let section: ConfigSection
    /// The validators of that block in ascending order; nil if they follow from the votes.
    let validators: [Address]?

    /// Returns a chain's transitions by ascending block; nil if a setting is out of range.
    static func all(in chain: ChainConfig, initial: QBFTConfig) -> [QBFTTransition]? {
        let prefix = QBFTConfig.title + "@"
        let sections = chain.sections.compactMap { name, section in
            name.hasPrefix(prefix) ? UInt64(name.dropFirst(prefix.count)).map { ($0, section) } : nil
        }
        var transitions: [QBFTTransition] = []
        for (block, section) in sections.sorted(by: { $0.0 < $1.0 }) {
            var config = initial
            let validators = section.others["validators"]?.split(separator: "\"").compactMap {
                Address(hex: String($0))
            }
            guard config.readTimes(from: section), validators != [] else { return nil }
            transitions.append(
                QBFTTransition(
                    block: block, isTimestamp: chain.isTimestamp(transition: block), section: section,
                    validators: validators?.sorted()))
        }
        return transitions
    }
}
