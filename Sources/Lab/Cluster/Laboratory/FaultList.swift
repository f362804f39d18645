import Foundation
package import StarlingFaults

/// A request to change the faults of a cluster.
package enum FaultChange: Codable, Sendable {
    /// Adds a fault, replacing any with the same name.
    case add(FaultOrder)
    /// Ends the fault with this name, or all faults if the name is nil.
    case clear(String?)
    case replace([Disruption])
}

/// The active faults of a cluster, with their expiry times.
struct FaultList {
    private var entries: [(disruption: Disruption, end: Date?)] = []

    static let maxCount = 2000
    private static let maxNameLength = 100

    var disruptions: [Disruption] { entries.map(\.disruption) }

    /// Applies a change. If this throws, the list is unchanged.
    mutating func apply(_ change: FaultChange, _ roster: Roster, at now: Date) throws(Misstatement) {
        var next = entries
        let names = disruptions.map(\.name)
        switch change {
        case .add(let order):
            var (disruption, lasts) = try order.resolved(roster)
            if disruption.name.isEmpty {
                let taken = Set(names)
                disruption.name = (1...).lazy.map { "\(order.kind)\($0)" }.first { !taken.contains($0) } ?? ""
            }
            next.removeAll { $0.disruption.name == disruption.name }
            next.append((disruption, lasts.map(now.addingTimeInterval)))
        case .clear(let name?):
            guard names.contains(name) else {
                throw Misstatement(
                    "no fault is named '\(name)'; active faults: \(names.isEmpty ? "none" : names.joined(separator: ", "))"
                )
            }
            next.removeAll { $0.disruption.name == name }
        case .clear(nil): next = []
        case .replace(let disruptions): next = disruptions.map { ($0, nil) }
        }
        guard next.count <= Self.maxCount, next.allSatisfy({ $0.disruption.name.count <= Self.maxNameLength }) else {
            throw Misstatement(
                "a cluster supports at most \(Self.maxCount) faults, with names of up to \(Self.maxNameLength) characters"
            )
        }
        entries = next
    }

    /// Shifts the indices from `index` on, so that each fault keeps its nodes.
    mutating func insertNode(at index: Int) {
        entries = entries.map { old, end in
            let groups = old.groups.map { Set($0.map { $0 < index ? $0 : $0 + 1 }) }
            return (Disruption(old.name, old.effect, groups, isOneWay: old.isOneWay), end)
        }
    }

    /// Removes the expired faults.
    mutating func expire(at now: Date) { entries.removeAll { $0.end.map { $0 < now } ?? false } }

    func shown(_ roster: Roster, at now: Date) -> [ControlReply.Fault] {
        entries.map { disruption, end in
            ControlReply.Fault(
                name: disruption.name, text: disruption.text(roster),
                secondsLeft: end.map { max(0, Int($0.timeIntervalSince(now).rounded())) })
        }
    }
}

extension [Disruption] {
    /// A line for each fault that has ended or begun since an earlier state.
    func news(since old: [Disruption], _ roster: Roster) -> [String] {
        let (before, now) = (Set(old), Set(self))
        return old.filter { !now.contains($0) }.map { "ends    \($0.text(roster))" }
            + filter { !before.contains($0) }.map { "begins  \($0.text(roster))" }
    }
}
