import ArgumentParser

/// Translates go-ethereum's command-line flags that have another form in Starling.
enum GethFlags {
    private static let networks: Set<String> = ["--mainnet", "--sepolia", "--hoodi", "--holesky"]
    /// The top-level commands that have `--network`, themselves or in a subcommand.
    private static let commandsWithNetwork: Set<String> = ["node", "db", "history", "discv4", "discv5"]

    private static let indexAdvice: String =
        "the default, which indexes all stored transactions (--history also deletes old bodies and receipts)"

    /// What to use in place of the flags that aren't accepted.
    private static let equivalents: [String: String] = [
        "--dev": "'\(StarlingProgram.name) dev'",
        "--dev.period": "'\(StarlingProgram.name) dev --block-time'", "--history.state": "--state-history",
        "--history.chain": "--history",
        "--history.transactions": indexAdvice, "--txlookuplimit": indexAdvice, "--log.format": "--log-format",
        "--log.json": "--log-format json", "--discovery.dns": "--dns", "--unlock": "--miner.key",
        "--keystore": "--miner.key", "--miner.etherbase": "--miner.key", "--synctarget": "--checkpoint",
        "--cache.database": "--cache", "--cache.trie": "--cache", "--cache.gc": "--cache",
        "--cache.snapshot": "--cache",
        "--datadir.ancient": "--datadir, which holds all data", "--ipcdisable": "--no-http, which also turns off IPC",
    ]

    private static let discoveryVersions: [String: String] = [
        "--discovery.v4": "v4", "--discovery.v5": "v5", "--v5disc": "v5",
    ]

    /// Returns any command line with Starling's options in place of go-ethereum's.
    static func replace(in arguments: [String]) throws(ValidationError) -> [String] {
        guard let command = arguments.first, commandsWithNetwork.contains(command) else { return arguments }
        guard command != "node" else { return try translate(arguments) }
        let options = arguments.prefix { $0 != "--" }
        return options.flatMap(expandNetwork) + arguments[options.endIndex...]
    }

    private static func expandNetwork(_ word: String) -> [String] {
        networks.contains(word) ? ["--network", String(word.dropFirst(2))] : [word]
    }

    /// Returns the arguments of `node` with Starling's options in place of aliases.
    ///
    /// - Throws: for a flag of go-ethereum that has an equivalent under another name.
    static func translate(_ arguments: [String]) throws(ValidationError) -> [String] {
        var (rest, words): (ArraySlice<String>, [String]) = (arguments[...], [])
        var discovery: [String: Bool] = [:]
        while let word = rest.popFirst() {
            let parts: [String] = word.split(separator: "=", maxSplits: 1).map(String.init)
            if let equivalent = parts.first.flatMap({ equivalents[$0] }) {
                throw ValidationError("\(parts[0]) is a go-ethereum option; use \(equivalent)")
            }
            if let version = parts.first.flatMap({ discoveryVersions[$0] }) {
                guard let isOn = parts.count == 2 ? Bool(parts[1]) : true else {
                    throw ValidationError("\(parts[0]) must be true or false")
                }
                discovery[version] = isOn
                continue
            }
            guard parts.first == "--gcmode" else {
                // WebSocket is served on the HTTP port.
                words += word == "--ws" ? ["--http"] : expandNetwork(word)
                continue
            }
            switch parts.count == 2 ? parts[1] : rest.popFirst() {
            case "archive": words += ["--state-history", "all"]
            case "full": break
            default: throw ValidationError("--gcmode must be full or archive")
            }
        }
        guard !discovery.isEmpty else { return words }
        guard !words.contains(where: { $0 == "--discovery" || $0.hasPrefix("--discovery=") }) else {
            throw ValidationError("--discovery can't be combined with --discovery.v4 or --discovery.v5; use one form")
        }
        let enabled = ["v4", "v5"].filter { discovery[$0] ?? true }
        return words + (enabled.isEmpty ? ["--nodiscover"] : ["--discovery", enabled.count == 2 ? "both" : enabled[0]])
    }
}
