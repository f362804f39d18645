import StarlingBlocks
import StarlingJSONText

// The config keys other than forks and consensus sections, in lower case. A key that is known to change the chain's
// rules is either applied or refused.
extension GenesisFile {
    /// The members that `parseConfig` reads.
    private static let used: Set<String> = [
        "chainid", "constantinoplefixblock", "daoforksupport", "terminaltotaldifficulty", "depositcontractaddress",
        "withdrawalrequestcontractaddress", "consolidationrequestcontractaddress", "zerobasefee", "fixedbasefee",
        "contractsizelimit", "ethash", "fixeddifficulty", "clique", "blobschedule", "transitions",
        "amsterdamdraftuntil", "eip170block",
    ]

    /// Members that don't affect the rules, or are redundant.
    private static let withoutEffect: Set<String> = [
        "eip150hash", "terminaltotaldifficultypassed", "terminalblockhash", "terminalblocknumber", "mergeforkblock",
        "premergeforkblock", "parisblock", "builderdepositrequestcontractaddress", "builderexitrequestcontractaddress",
        "txnsizelimit", "ethstats",
    ]

    private static let quorum = "absent; Starling doesn't support GoQuorum's extensions, and can't join its chains"

    /// Unsupported members, each with the expected value for the error message.
    private static let unsupported: [String: String] = [
        "eccurve": "secp256k1 or absent; Starling supports no other curve",
        "evmstacksize": "1024 or absent; Starling supports no other stack size",
        "eip170time": "absent; Starling activates the code size limit with config.eip158Block",
        "futureeipstime": "absent; Starling doesn't support Besu's experimental EIPs",
        "experimentaleipstime": "absent; Starling doesn't support Besu's experimental EIPs",
        "enableubtatgenesis": "false or absent; Starling doesn't support the binary state trie",
        "isquorum": quorum, "ismps": "false or " + quorum, "qip714block": quorum,
        "maxcodesize": "0 or " + quorum, "maxcodesizeconfig": quorum, "maxcodesizechangeblock": quorum,
        "privacyenhancementsblock": quorum, "privacyprecompileblock": quorum, "enablegaspriceblock": quorum,
    ]

    /// Whether a key names a fork activation. For such a key, 0 means "from genesis" rather than "off".
    private static func isFork(_ key: String) -> Bool { key.hasSuffix("block") || key.hasSuffix("time") }

    /// Refuses unsupported settings that change the rules, and adds a warning for each unknown one. Objects are checked
    /// by `sections`.
    static func checkSettings(_ config: GenesisField, notes: inout [String]) throws(GenesisFileError) {
        // Starling can't run these consensus protocols in any case, but can still compute their genesis blocks.
        for name in ["ibft", "ibft2", "istanbul"] where try config.member(name).isPresent { return }
        let isQuorum = try config.member("isQuorum")
        if !isQuorum.isOff { throw isQuorum.invalid("false or " + quorum) }
        let forks = Set((ChainConfig.blockForks + ChainConfig.timeForks).map { $0.key.lowercased() })
        for (name, value) in try config.allMembers() where value.isPresent && !value.isObject {
            let key = name.lowercased()
            if let expected = unsupported[key] {
                let isDefault =
                    ["eccurve": "\"secp256k1\"", "evmstacksize": "1024"][key]
                    == value.json?.value.settingText.lowercased()
                guard isDefault || !isFork(key) && value.isOff else {
                    throw try config.member(name).invalid(expected)
                }
            } else if !forks.contains(key), !used.contains(key), !withoutEffect.contains(key),
                !GenesisField.isComment(key)
            {
                notes.append(
                    "\(value.position): config.\(name) "
                        + (isFork(key)
                            ? "looks like a fork that this node doesn't support, and is ignored."
                            : "is an unknown setting, and has no effect."))
            }
        }
    }

    /// Returns the config's objects that have no `ChainConfig` property, by name. They are the settings of consensus
    /// engines.
    static func sections(_ config: GenesisField) throws(GenesisFileError) -> [String: ConfigSection] {
        var sections = try GenesisTransitions.sections(in: config)
        for (name, section) in try config.allMembers() where section.isObject && !GenesisField.isComment(name) {
            switch name.lowercased() {
            case "clique", "ethash", "fixeddifficulty", "blobschedule", "discovery", "checkpoint", "ethstats": break
            case "transitions": break
            case _ where ConsensusTransition(sectionName: name, settings: [:]) != nil:
                throw section.invalid("an entry of config.transitions instead")
            default: sections[name] = try self.section(try config.member(name))
            }
        }
        return sections
    }

    private static func section(_ section: GenesisField) throws(GenesisFileError) -> ConfigSection {
        var settings = ConfigSection()
        for (key, value) in try section.members() where value.isPresent {
            if let number = try? value.uint64() {
                settings.numbers[key] = number
            } else if try value.string().map({ !$0.allSatisfy(\.isWhitespace) }) ?? true {
                // As in Besu, a blank string counts as absent.
                settings.others[key] = try value.settingText()
            }
        }
        return settings
    }
}
