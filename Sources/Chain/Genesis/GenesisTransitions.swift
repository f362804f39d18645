import StarlingBlocks
import StarlingJSONText
import StarlingPrimitives

/// Reads `config.transitions`. Besu has an object with a list of changes for each consensus, and GoQuorum has one list.
enum GenesisTransitions {
    /// The settings that a transition can change, by consensus.
    private static let changeable: [String: [String]] = [
        "clique": ["blockperiodseconds", "validators"],
        "qbft": ["blockperiodseconds", "emptyblockperiodseconds", "requesttimeoutseconds", "validators"],
    ]
    private static let olderBFT: [String] = ["ibft", "ibft2", "istanbul"]

    /// Returns a section for each transition of Clique or QBFT (`ConsensusTransition`). The list of any other consensus is
    /// kept as text in the section `transitions`, for its engine to read.
    static func sections(in config: GenesisField) throws(GenesisFileError) -> [String: ConfigSection] {
        let transitions = try config.member("transitions")
        guard !transitions.isOff else { return [:] }
        guard transitions.isObject else {
            // Starling can't run these consensus protocols, but can still compute their genesis blocks.
            for name in olderBFT where try config.member(name).isPresent { return [:] }
            for name in ["qbft", "clique"] where try config.member(name).isPresent {
                return try sections(of: transitions, consensus: name)
            }
            throw transitions.invalid("absent or empty; only Clique and QBFT chains support transitions")
        }
        var result: [String: ConfigSection] = [:]
        for (name, list) in try transitions.members() where !list.isOff {
            let consensus = name.lowercased()
            guard try config.member(name).isPresent else {
                // Besu ignores the lists of its other engines too.
                if changeable[consensus] != nil || olderBFT.contains(consensus) { continue }
                throw list.invalid("absent; the keys of config.transitions name a consensus, such as qbft")
            }
            if changeable[consensus] == nil {
                result["transitions", default: [:]].others[name] = try list.settingText()
            } else {
                result.merge(try sections(of: list, consensus: consensus)) { first, _ in first }
            }
        }
        return result
    }

    /// Returns a warning for each transition whose `block` looks like a Unix time, but is read as a block number.
    static func notes(on config: ChainConfig) -> [String] {
        config.transitions.filter { $0.block >= ConsensusTransition.minTimestamp }.filter {
            $0.consensus != "qbft" || !config.isTimestamp(transition: $0.block)
                || $0.settings.others["validators"] != nil
        }.map {
            "config.transitions has a change that waits for block number \($0.block): only the periods and the timeout of "
                + "QBFT can change at a Unix time, and only from shanghaiTime on; use a block number"
        }
    }

    private static func sections(
        of list: GenesisField, consensus: String
    ) throws(GenesisFileError) -> [String: ConfigSection] {
        var changes: [UInt64: ConfigSection] = [:]
        for entry in try list.elements() {
            let block = try entry.member("block").uint64()
            for (name, value) in try entry.members() where value.isPresent && name.lowercased() != "block" {
                try read(name.lowercased(), value, at: block, consensus: consensus, into: &changes[block, default: [:]])
            }
        }
        return Dictionary(
            uniqueKeysWithValues: changes.filter { !$0.value.values.isEmpty }.map { block, settings in
                (ConsensusTransition(consensus: consensus, block: block, settings: settings).sectionName, settings)
            })
    }

    private static func read(
        _ name: String, _ value: GenesisField, at block: UInt64, consensus: String, into settings: inout ConfigSection
    ) throws(GenesisFileError) {
        let key = name == "xemptyblockperiodseconds" ? "emptyblockperiodseconds" : name
        // GoQuorum's files state the default next to a validator list.
        if key == "validatorselectionmode", try value.string()?.lowercased() == "blockheader" { return }
        let allowed = changeable[consensus] ?? []
        guard allowed.contains(key) else {
            throw value.invalid("absent; a \(consensus) transition can change only \(allowed.joined(separator: ", "))")
        }
        guard settings.values[key] == nil else { throw value.invalid("given only once for block \(block)") }
        if key == "validators" {
            guard block > 0 else { throw value.invalid("absent at block 0, whose validators are in extraData") }
            settings.others[key] = JSON.array(try validators(value).map { .string("\($0)") }).settingText
        } else {
            let least: UInt64 = key == "emptyblockperiodseconds" ? 0 : 1
            settings.numbers[key] = try value.uint64(
                in: least...UInt64(UInt32.max), "a whole number of seconds, at least \(least)")
        }
    }

    /// Returns the addresses in ascending order.
    private static func validators(_ list: GenesisField) throws(GenesisFileError) -> [Address] {
        var addresses: Set<Address> = []
        for element in try list.elements() {
            guard addresses.insert(try element.fixedBytes()).inserted else {
                throw element.invalid("an address that isn't in the list already")
            }
        }
        guard !addresses.isEmpty else { throw list.invalid("a list of at least one address") }
        return addresses.sorted()
    }
}
