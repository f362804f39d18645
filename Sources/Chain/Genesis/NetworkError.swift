/// Why a network can't be used; `description` is one sentence for the user who named it.
package enum NetworkError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name is neither a known network nor a file; `searched` lists the directories in which it was looked up.
    case unknown(name: String, searched: [String])
    /// The genesis file is invalid, or a file can't be read.
    case genesis(GenesisFileError)
    /// A line of `bootnodes.txt` that is neither a node nor a node list; lines count from 1.
    case bootnode(file: String, line: Int)
    /// A value of `expected.json` is missing or malformed.
    case expectation(file: String, key: String)

    package var description: String {
        switch self {
        case .unknown(let name, let searched):
            "\(name): there is no such file, and no network of this name"
                + (searched.isEmpty ? "" : " in " + searched.joined(separator: " or "))
                + "; the built-in networks are \(NetworkFolder.embeddedNames.joined(separator: ", "))."
        case .genesis(let error): error.description
        case .bootnode(let file, let line):
            "\(file): line \(line) is not an enode URL, a node record (enr:) with an address, or a node list (enrtree:)."
        case .expectation(let file, let key): "\(file): \(key) is missing or invalid."
        }
    }
}
