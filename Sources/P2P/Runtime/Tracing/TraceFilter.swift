import StarlingDevP2P

/// Selects the messages of a trace. A message must match one entry of each list that isn't empty.
package struct TraceFilter: Sendable {
    /// Hexadecimal prefixes of node IDs.
    package var peers: [String] = []
    /// Names such as `eth` or `eth/69`.
    package var capabilities: [String] = []
    /// Names such as `NewBlock`, in any case.
    package var messages: [String] = []

    package init() {}

    /// Returns whether each of `kinds` is selected.
    ///
    /// - Throws: if a name matches nothing, so that a typing error doesn't look like a silent network.
    func selection(of kinds: [MessageKind]) throws(TraceError) -> [Bool] {
        func has(_ kind: MessageKind, capability name: String) -> Bool {
            kind.capability.name == name || kind.capability.description == name
        }
        for name in capabilities where !kinds.contains(where: { has($0, capability: name) }) {
            throw .unknownCapability(name, known: Set(kinds.map(\.capability.name)).sorted())
        }
        let isCandidate: [Bool] = kinds.map { kind in
            capabilities.isEmpty || capabilities.contains { has(kind, capability: $0) }
        }
        let known: Set<String> = Set(zip(kinds, isCandidate).filter(\.1).map(\.0.name))
        for name in messages where !known.contains(where: { $0.lowercased() == name.lowercased() }) {
            let named: [String] = known.filter { !$0.hasPrefix("0x") }.sorted()
            throw .unknownMessage(name, known: named.isEmpty ? known.sorted() : named)
        }
        let wanted: Set<String> = Set(messages.map { $0.lowercased() })
        return zip(kinds, isCandidate).map { $1 && (wanted.isEmpty || wanted.contains($0.name.lowercased())) }
    }

    /// Returns the peers' prefixes as lowercase digits.
    func peerPrefixes() throws(TraceError) -> [String] {
        try peers.map { (text) throws(TraceError) in
            let digits: String = text.dropFirst(text.hasPrefix("0x") ? 2 : 0).lowercased()
            guard (1...64).contains(digits.count), digits.allSatisfy(\.isHexDigit) else { throw .invalidPeer(text) }
            return digits
        }
    }
}

/// The reason why a trace can't be started or read.
package enum TraceError: Error, Equatable, CustomStringConvertible {
    case unknownCapability(String, known: [String])
    case unknownMessage(String, known: [String])
    case invalidPeer(String)
    case tooManyTraces
    case notFound

    package var description: String {
        switch self {
        case .unknownCapability(let name, let known):
            "the node has no capability \(name); use one of \(known.joined(separator: ", "))"
        case .unknownMessage(let name, let known):
            "no message is named \(name); use one of \(known.joined(separator: ", "))"
        case .invalidPeer(let text): "\(text) is not a peer; use a node ID, or its first hexadecimal digits"
        case .tooManyTraces: "\(MessageTraces.maxTraces) traces are already running; stop one"
        case .notFound: "trace not found; it ends when it isn't read for 30 s, so start another"
        }
    }
}
