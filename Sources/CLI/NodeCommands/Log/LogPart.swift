import Logging
import StarlingEthNode
import StarlingNodeCore

/// A module of the node that can have its own log level, which `debug_vmodule` sets as in go-ethereum.
enum LogPart: String, CaseIterable {
    /// Blocks and consensus.
    case chain
    case sync
    /// Peer connections, refusals, reputation and NAT traversal.
    case peers
    /// TCP connections and datagrams.
    case sockets
    /// All the rest.
    case node

    init(of event: NodeEvent) {
        switch (event, event.event(of: EthNode.self)) {
        case (_, .syncStarted?), (_, .syncProgress?), (_, .syncFinished?), (_, .stateFetched?), (_, .stateStopped?):
            self = .sync
        case (.capability, _) where event.ofReach != nil: self = .peers
        case (_, _?), (.capability, _): self = .chain
        case (.peerConnected, _), (.peerDisconnected, _), (.connectionRefused, _), (.offence, _), (.peerBook, _),
            (.peersForgotten, _):
            self = .peers
        default: self = .node
        }
    }
}

/// The minimum log levels.
struct LogLevels: Equatable {
    /// The level of all parts that have none of their own.
    var common = Logger.Level.info
    var parts: [LogPart: Logger.Level] = [:]

    subscript(part: LogPart) -> Logger.Level { parts[part] ?? common }

    /// The levels, indexed by their `--verbosity` number.
    static let numbered: [Logger.Level] = [.critical, .error, .warning, .info, .debug, .trace]
    static let names: [String] = ["none", "error", "warning", "info", "debug", "trace"]

    /// Returns the number of a level that is given by its name or number. go-ethereum's `warn` is a name too.
    static func number(_ text: String) -> Int? {
        if let number = Int(text) { return numbered.indices.contains(number) ? number : nil }
        let name = text.lowercased()
        return names.firstIndex(of: name == "warn" ? "warning" : name)
    }

    /// The error for a malformed list of levels.
    struct InvalidText: Error {
        let words: String
    }

    /// Parses a list such as `peers=4,sync=5`, which may be empty.
    static func parts(_ text: String) throws(InvalidText) -> [LogPart: Logger.Level] {
        var parts: [LogPart: Logger.Level] = [:]
        for entry in text.split(separator: ",") {
            let sides = entry.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard sides.count == 2, let part = LogPart(rawValue: sides[0]), let number = number(sides[1])
            else {
                let names = LogPart.allCases.map(\.rawValue).joined(separator: ", ")
                throw InvalidText(words: "use module=level, with levels from 0 to 5; the modules are \(names)")
            }
            parts[part] = numbered[number]
        }
        return parts
    }
}
