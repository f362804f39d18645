import ArgumentParser
import StarlingCommandSupport

/// Translates go-ethereum's command-line flags that have another form in Starling.
enum GethFlags {
    private static let networks: Set<String> = ["--mainnet", "--sepolia", "--hoodi", "--holesky"]
    /// The top-level commands that have `--network`, themselves or in a subcommand.
    private static let commandsWithNetwork: Set<String> = ["node", "db", "history", "discv4", "discv5"]

    private static let indexAdvice: String =
        "the default, which indexes all stored transactions (--history also deletes old bodies and receipts)"

    /// What to use in place of the flags that aren't accepted.
    private static let equivalents: [String: String] = [
        "--dev": "'\(Program.name) dev'",
        "--dev.period": "'\(Program.name) dev --block-time'", "--history.state": "--state-history",
        "--history.chain": "--history",
        "--history.transactions": indexAdvice, "--txlookuplimit": indexAdvice, "--log.format": "--log-format",
        "--log.json": "--log-format json", "--discovery.dns": "--dns", "--unlock": "--miner.key",
        "--keystore": "--miner.key", "--miner.etherbase": "--miner.key", "--synctarget": "--checkpoint",
        "--cache.database": "--cache", "--cache.trie": "--cache", "--cache.gc": "--cache",
        "--cache.snapshot": "--cache",
        "--datadir.ancient": "--datadir, which holds all data",
        "--ipcdisable": "--ipcpath to move the socket, which can't be turned off",
    ]

    private static let discoveryVersions: [String: String] = [
        "--discovery.v4": "v4", "--discovery.v5": "v5", "--v5disc": "v5",
    ]

    /// Returns the command line with Starling's options in place of go-ethereum's.
    static func replace(in tokens: [ArgumentToken]) throws(ValidationError) -> [ArgumentToken] {
        guard let command = tokens.first?.text, commandsWithNetwork.contains(command) else { return tokens }
        guard command != "node" else { return try translate(tokens) }
        let options = tokens.prefix { $0 != "--" }
        return options.flatMap(expandNetwork) + tokens[options.endIndex...]
    }

    private static func expandNetwork(_ token: ArgumentToken) -> [ArgumentToken] {
        networks.contains(token.text) ? ["--network", ArgumentToken(String(token.name.dropFirst(2)))] : [token]
    }

    /// Returns the arguments of `node` with Starling's options in place of aliases.
    ///
    /// - Throws: for a flag of go-ethereum that has an equivalent under another name.
    private static func translate(_ given: [ArgumentToken]) throws(ValidationError) -> [ArgumentToken] {
        var rest = given[...]
        var tokens: [ArgumentToken] = []
        var discovery: [String: Bool] = [:]
        while let token = rest.popFirst() {
            if let equivalent = equivalents[token.name] {
                throw ValidationError("\(token.name) is a go-ethereum option; use \(equivalent)")
            } else if let version = discoveryVersions[token.name] {
                guard let isOn = Bool(token.nonEmptyValue ?? "true") else {
                    throw ValidationError("\(token.name) must be true or false")
                }
                discovery[version] = isOn
            } else if token.name == "--gcmode" {
                switch token.nonEmptyValue ?? rest.popFirst()?.text {
                case "archive": tokens += ["--state-history", "all"]
                case "full": break
                default: throw ValidationError("--gcmode must be full or archive")
                }
            } else if token == "--ws" {
                // WebSocket is served on the HTTP port.
                tokens.append("--http")
            } else {
                tokens += expandNetwork(token)
            }
        }
        guard !discovery.isEmpty else { return tokens }
        guard !tokens.contains(where: { $0.name == "--discovery" }) else {
            throw ValidationError("--discovery can't be combined with --discovery.v4 or --discovery.v5; use one form")
        }
        let enabled = ["v4", "v5"].filter { discovery[$0] ?? true }
        guard let version = enabled.count == 2 ? "both" : enabled.first else { return tokens + ["--nodiscover"] }
        return tokens + ["--discovery", ArgumentToken(version)]
    }
}
