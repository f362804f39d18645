/// An active fault, in the simulator or in a cluster. Nodes are identified by their indices.
///
/// Scenario files, `starling cluster disrupt`, the dashboard and files for ethpandaops' disruptoor are all read into
/// this model.
package struct Disruption: Codable, Hashable, Sendable {
    /// The kind of a fault. The case names are the names that users write.
    package enum Effect: Codable, Hashable, Sendable {
        /// The groups can't reach each other. A single group is cut off from all other nodes.
        case partition
        /// Each node of the group is cut off from all other nodes.
        case isolate
        /// The links between two groups, or all links of a single group, are degraded.
        case link(LinkFault)
        /// The processes are killed.
        case crash
        /// The processes are killed, and unsynced writes may be lost.
        case power
        /// The processes are killed, and all data except the keys is lost.
        case wipe
        /// The processes are suspended, and keep their connections open.
        case pause
        /// The wall clocks are ahead by this many seconds.
        case skew(Double)
        /// The clocks run fast by this many parts per million.
        case drift(Int)
        /// The disks are full after `room` more bytes.
        case disk(room: Int)

        /// The state in which the fault keeps a node's process.
        package var life: NodeFault.Life {
            switch self {
            case .crash: .killed
            case .power: .powerless
            case .wipe: .wiped
            case .pause: .paused
            case .partition, .isolate, .link, .skew, .drift, .disk: .running
            }
        }
    }

    /// The name with which a user clears the fault.
    package var name: String
    package let effect: Effect
    package let groups: [Set<Int>]
    /// Whether the fault affects only packets from an earlier group to a later one, or those that a single group sends.
    package let isOneWay: Bool

    package init(_ name: String, _ effect: Effect, _ groups: [Set<Int>], isOneWay: Bool = false) {
        (self.name, self.effect, self.groups, self.isOneWay) = (name, effect, groups, isOneWay)
    }

    /// Whether a node is in the first group.
    package func hits(_ node: Int) -> Bool { groups.first?.contains(node) ?? false }

    /// Returns the fault on the link from one node to another; nil if this disruption doesn't affect that link.
    fileprivate func link(from: Int, to: Int) -> LinkFault? {
        switch effect {
        case .partition:
            guard let near = side(from), let far = side(to), isOneWay ? near < far : near != far else { return nil }
            return LinkFault(isCut: true)
        case .isolate: return covers(from, to) ? LinkFault(isCut: true) : nil
        case .link(let fault): return covers(from, to) ? fault : nil
        case .crash, .power, .wipe, .pause, .skew, .drift, .disk: return nil
        }
    }

    private func side(_ node: Int) -> Int? {
        groups.firstIndex { $0.contains(node) } ?? (groups.count == 1 ? 1 : nil)
    }

    private func covers(_ from: Int, _ to: Int) -> Bool {
        func leads(_ from: Int, _ to: Int) -> Bool { hits(from) && (groups.count == 1 || groups[1].contains(to)) }
        return leads(from, to) || !isOneWay && leads(to, from)
    }
}

extension [Disruption] {
    /// Returns the combined fault of all disruptions on the link from one node to another.
    package func link(from: Int, to: Int) -> LinkFault {
        reduce(.sound) { sum, one in one.link(from: from, to: to).map(sum.adding) ?? sum }
    }

    /// Returns the combined fault of all disruptions on a node.
    package func fault(of node: Int) -> NodeFault {
        var fault = NodeFault()
        for disruption in self where disruption.hits(node) {
            switch disruption.effect {
            case .crash, .power, .wipe, .pause: fault.life = Swift.max(fault.life, disruption.effect.life)
            case .skew(let seconds): fault.skew += seconds
            case .drift(let partsPerMillion): fault.drift = partsPerMillion
            case .disk(let room): fault.room = Swift.min(room, fault.room ?? room)
            case .partition, .isolate, .link: break
            }
        }
        return fault
    }
}
