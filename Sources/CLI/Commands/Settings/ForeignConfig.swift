import StarlingCommandSupport

/// The config file format of another Ethereum client. Recognizing one replaces an error per key with a single message.
enum ForeignConfig: String {
    case geth = "go-ethereum"
    case besu = "Besu"
    case nethermind = "Nethermind"

    /// The top-level tables of `geth dumpconfig`. Starling's tables are lowercase.
    private static let gethTables: Set<Substring> = ["Eth", "Node", "Ethstats"]
    /// The prefixes of Besu's options. No Starling option begins with one of them.
    private static let besuPrefixes: [String] = [
        "data-path", "data-storage-", "discovery-enabled", "engine-host-", "engine-jwt-", "engine-rpc-", "genesis-file",
        "graphql-http-", "host-allowlist", "host-whitelist", "metrics-enabled", "metrics-host", "metrics-port",
        "min-gas-price", "miner-coinbase", "miner-enabled", "nat-method", "node-private-key-file", "p2p-",
        "permissions-",
        "rpc-http-", "rpc-ws-", "static-nodes-file", "sync-mode", "tx-pool",
    ]
    /// The top-level objects of Nethermind's JSON, in lowercase, because Nethermind ignores case.
    private static let nethermindSections: [String] = [
        "init", "jsonrpc", "merge", "network", "pruning", "sync", "txpool", "blocks", "discovery", "keystore",
    ]

    /// Recognizes a format by its characteristic names, even if the file isn't valid TOML or JSON; nil for any other file.
    init?(_ bytes: [UInt8]) {
        let lines: [Substring] = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
            .map { $0.drop(while: \.isWhitespace) }.filter { !$0.isEmpty && !$0.hasPrefix("#") && !$0.hasPrefix("//") }
        if lines.first?.hasPrefix("{") == true {
            let json: String = lines.joined().lowercased().filter { !$0.isWhitespace }
            guard Self.nethermindSections.contains(where: { json.contains("\"\($0)\":{") }) else { return nil }
            self = .nethermind
        } else if lines.contains(where: Self.isGethTable) {
            self = .geth
        } else {
            let assignments: [Substring] = lines.filter { $0.contains("=") }
            let count: Int = assignments.count { line in Self.besuPrefixes.contains { line.hasPrefix($0) } }
            // One such key in a longer file is more likely a typo, which gets its own message with a line number.
            guard count > 1 || count == 1 && assignments.count <= 2 else { return nil }
            self = .besu
        }
    }

    private static func isGethTable(_ line: Substring) -> Bool {
        line.hasPrefix("[") && gethTables.contains(line.drop { "[ ".contains($0) }.prefix(while: \.isLetter))
    }

    /// The error message for a file in this format, with the remedy.
    func message(path: String) -> String {
        "\(path) is a \(rawValue) config file, which Starling can't read. Create one with '\(Program.name) config print "
            + "--template'; docs/guides/migrating.md lists the equivalent options"
    }
}
