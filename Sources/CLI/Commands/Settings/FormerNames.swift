/// The released names of renamed commands and options. They keep working, but help and completion don't list them.
enum FormerNames {
    private static let commands: [String: String] = ["verdict": "fuzz"]

    /// The current names of options by their former ones, for each top-level command and its subcommands.
    static let options: [String: [String: String]] = [
        "chaos": ["for": "duration"],
        "cluster": ["for": "duration", "json": "json-file", "signers": "validators"],
        "compare": ["json": "json-file"],
        "discv4": ["seconds": "duration"],
        "discv5": ["seconds": "duration"],
        "fuzz": ["seconds": "duration"],
        "genesis": ["period": "block-time", "signers": "validators"],
        "load": ["for": "duration"],
        "simulate": ["json": "json-file", "max-peers": "maxpeers"],
        "torrent": ["out": "output"],
    ]

    /// Returns a command line with the current names.
    static func replace(in arguments: [String]) -> [String] {
        var words = arguments
        let start = words.first == "help" ? 1 : 0
        guard start < words.count else { return words }
        words[start] = commands[words[start]] ?? words[start]
        guard let renamed = options[words[start]] else { return words }
        for index in start + 1..<(words.firstIndex(of: "--") ?? words.count) {
            guard words[index].hasPrefix("--"), words[index - 1] != "--node-option" else { continue }
            let name = words[index].dropFirst(2).prefix { $0 != "=" }
            let value = words[index][name.endIndex...]
            let next = words.dropFirst(index + 1).first
            let hasValue = !value.isEmpty || next == "-" || next?.hasPrefix("-") == false
            // Without a file, --json is a flag.
            guard let current = renamed[String(name)], hasValue || name != "json" else { continue }
            words[index] = "--\(current)\(value)"
        }
        return words
    }
}
