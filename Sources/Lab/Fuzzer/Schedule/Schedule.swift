/// The complete input of a trial: the validators, which of them are faulty, and the faults until the network heals.
struct Schedule: Hashable, Sendable {
    var validators = 4
    /// Whether the validators have the unequal weights of `Committee`.
    var isWeighted = false
    /// The faulty validators. They are within the fault bound, and stop when the network heals, unless the
    /// consensus needs them.
    var faulty: Instances = []
    /// Whether each faulty validator has a twin: a second instance with the same key, which makes it equivocate.
    var hasTwins = false
    /// Seeds the nodes' randomness and the genesis timestamp, on which the proposer order may depend.
    var seed: UInt64 = 0
    /// The time at which all faults end (the network heals), in milliseconds since the genesis.
    var healing = 0
    var faults: [Fault] = []

    /// The latest healing time that the search uses.
    static let maxHealing = 45_000

    var instances: Instances { Instances(first: validators).union(hasTwins ? faulty.twins : []) }
    var honest: Instances { Instances(first: validators).subtracting(faulty) }

    /// Returns the schedule with one more fault, and a healing time late enough for it.
    func adding(_ fault: Fault) -> Schedule {
        var schedule = self
        schedule.faults.append(fault)
        let end = fault.time.upperBound >= Fault.never ? fault.time.lowerBound + 1 : fault.time.upperBound
        schedule.healing = min(Self.maxHealing, max(healing, end))
        return schedule
    }
}

// The command-line syntax: `4 faulty=A twins heal=3000; lose blocks all>all 0-`.
extension Schedule: LosslessStringConvertible {
    var description: String {
        let head = [
            "\(validators)", isWeighted ? "weighted" : nil, faulty.isEmpty ? nil : "faulty=\(faulty)",
            hasTwins ? "twins" : nil, seed == 0 ? nil : "seed=\(seed)", "heal=\(healing)",
        ]
        return ([head.compactMap(\.self).joined(separator: " ")] + faults.map(\.description)).joined(separator: "; ")
    }

    init?(_ text: String) {
        let parts = text.split(separator: ";").map(String.init)
        guard let head = parts.first?.split(separator: " "), let count = head.first.flatMap({ Int($0) }) else {
            return nil
        }
        self.init(validators: count, faults: parts.dropFirst().compactMap(Fault.init))
        guard faults.count == parts.count - 1 else { return nil }
        for word in head.dropFirst() {
            let value = String(word.drop { $0 != "=" }.dropFirst())
            switch word.prefix(while: { $0 != "=" }) {
            case "weighted": isWeighted = true
            case "twins": hasTwins = true
            case "faulty": if let value = Instances(value) { faulty = value } else { return nil }
            case "seed": if let value = UInt64(value) { seed = value } else { return nil }
            case "heal":
                if let value = Int(value), (0..<Fault.never).contains(value) { healing = value } else { return nil }
            default: return nil
            }
        }
    }
}
