extension Disruption {
    /// Returns a human-readable description of the fault.
    package func text(_ roster: Roster) -> String {
        let names = groups.map(roster.text)
        let nodes = names.first ?? ""
        switch effect {
        case .partition:
            let sides = names.count == 1 ? [nodes, "the others"] : names
            return isOneWay
                ? "no packets from " + sides.joined(separator: " to ") : "partition: " + sides.joined(separator: " | ")
        case .isolate: return isOneWay ? "no packets from \(nodes)" : "isolated: \(nodes)"
        case .link(let fault):
            let (first, second) = isOneWay ? ("from", " to ") : (names.count == 1 ? "of" : "between", " and ")
            return "links \(first) \(names.joined(separator: second)): \(fault.text)"
        case .crash, .power, .wipe, .pause: return "\(effect.life): \(nodes)"
        case .skew(let seconds): return "clock \(short(abs(seconds))) s \(seconds < 0 ? "behind" : "ahead"): \(nodes)"
        case .drift(let partsPerMillion): return "clock drifts by \(partsPerMillion) ppm: \(nodes)"
        case .disk: return "disk full: \(nodes)"
        }
    }
}

extension LinkFault {
    fileprivate var text: String {
        var parts: [String] = []
        if delay > 0 { parts.append("delay \(short(delay * 1000)) ms") }
        if jitter > 0 { parts.append("jitter \(short(jitter * 1000)) ms") }
        if loss > 0 { parts.append("loss \(short(loss * 100)) %") }
        if let bandwidth { parts.append("\(short(bandwidth / 1000)) kB/s") }
        return parts.joined(separator: ", ")
    }
}

/// Formats a number with at most three decimal places.
private func short(_ number: Double) -> String {
    let rounded = (number * 1000).rounded() / 1000
    return Int(exactly: rounded).map { "\($0)" } ?? "\(rounded)"
}
