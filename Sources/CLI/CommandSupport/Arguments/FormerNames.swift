/// The released names of renamed commands and options. They keep working, but help and completion don't list them.
package enum FormerNames {
    private static let commands: [String: String] = ["verdict": "fuzz"]

    /// For each top-level command and its subcommands, maps former option names to current ones.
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
    package static func replace(in given: [ArgumentToken]) -> [ArgumentToken] {
        var tokens = given
        let start = tokens.first == "help" ? 1 : 0
        guard start < tokens.count else { return tokens }
        if let current = commands[tokens[start].text] { tokens[start].name = current }
        guard let renamed = options[tokens[start].text] else { return tokens }
        for index in start + 1..<(tokens.firstIndex(of: "--") ?? tokens.count) {
            guard let name = tokens[index].longName, let current = renamed[name], tokens[index - 1] != "--node-option"
            else { continue }
            let next = tokens.dropFirst(index + 1).first?.text
            let hasValue = tokens[index].value != nil || next == "-" || next?.hasPrefix("-") == false
            // Without a file, --json is a flag.
            if hasValue || name != "json" { tokens[index].name = "--" + current }
        }
        return tokens
    }
}
