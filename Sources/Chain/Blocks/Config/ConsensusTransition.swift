/// A change of the consensus settings at a block: an entry of `transitions` in a genesis file.
///
/// A config holds it as the section `CONSENSUS@BLOCK`, such as `qbft@100`, so that an engine reads it like its initial settings.
package struct ConsensusTransition: Hashable, Sendable {
    /// The time of mainnet's Shanghai fork. A lower `block` is never read as a timestamp.
    package static let minTimestamp: UInt64 = 1_681_338_455

    /// The name of the consensus, in lower case.
    package let consensus: String
    /// The first block with the new settings.
    package let block: UInt64
    /// The settings that change, with keys in lower case.
    package let settings: ConfigSection

    package init(consensus: String, block: UInt64, settings: ConfigSection) {
        self.consensus = consensus
        self.block = block
        self.settings = settings
    }

    /// Returns nil if the section is not a transition.
    package init?(sectionName: String, settings: ConfigSection) {
        let parts = sectionName.split(separator: "@")
        guard parts.count == 2, ["qbft", "clique"].contains(parts[0]), let block = UInt64(parts[1]) else { return nil }
        self.init(consensus: String(parts[0]), block: block, settings: settings)
    }

    package var sectionName: String { "\(consensus)@\(block)" }

    /// The entry as a JSON object.
    package var json: String {
        let members = settings.values.sorted { $0.key < $1.key }.map { ", \"\($0.key)\": \($0.value)" }
        return "{\"block\": \(block)\(members.joined())}"
    }
}

extension ConfigSection {
    /// All values as JSON, by key as written.
    package var values: [String: String] { numbers.mapValues { "\($0)" }.merging(others) { number, _ in number } }
}

extension ChainConfig {
    /// The scheduled changes of the consensus settings, by ascending block.
    package var transitions: [ConsensusTransition] {
        sections.compactMap { ConsensusTransition(sectionName: $0.key, settings: $0.value) }
            .sorted { ($0.block, $0.consensus) < ($1.block, $1.consensus) }
    }

    /// The sections other than transitions.
    package var initialSections: [String: ConfigSection] {
        sections.filter { ConsensusTransition(sectionName: $0.key, settings: $0.value) == nil }
    }

    /// The sections as a genesis file has them, with the transitions in Besu's form.
    package var fileSections: [String: ConfigSection] {
        var sections = initialSections
        for (consensus, entries) in Dictionary(grouping: transitions, by: \.consensus) {
            let list = entries.map(\.json).joined(separator: ", ")
            sections["transitions", default: [:]].others[consensus] = "[\(list)]"
        }
        return sections
    }

    /// Whether the `block` of a QBFT transition is a Unix time, as it is in Besu from Shanghai on. Values before mainnet's Shanghai,
    /// in April 2023, are always block numbers.
    public func isTimestamp(transition block: UInt64) -> Bool {
        block >= ConsensusTransition.minTimestamp && shanghaiTime.map { $0 <= block } ?? false
    }

    /// Returns a setting's value from the latest transition at or before a block; nil if no such transition sets it.
    package func transitioned(_ key: String, at number: UInt64, time: UInt64 = 0) -> UInt64? {
        transitions.last {
            $0.block <= ($0.consensus == "qbft" && isTimestamp(transition: $0.block) ? time : number)
                && $0.settings[key] != nil
        }?.settings[key]
    }

    /// The expected seconds between a block and its child.
    ///
    /// - Parameter initial: `ConsensusRules.period`, which applies until a transition changes it.
    package func period(after number: UInt64, time: UInt64 = 0, initial: UInt64?) -> UInt64? {
        clique?.createsEmptyBlocks == false
            ? initial : transitioned("blockperiodseconds", at: number &+ 1, time: time) ?? initial
    }
}
