/// A fault that is in force. Nodes are named by their indices.
package struct Disruption: Codable, Hashable, Sendable {
    package enum Effect: Codable, Hashable, Sendable {
        /// The groups don't reach each other. A single group is cut off from all other nodes.
        case partition
        /// Each node of the group reaches nobody.
        case isolation
        /// The links between two groups, or all links of a single group, are bad.
        case link(LinkFault)
        case life(NodeFault.Life)
        case skew(Double)
        case drift(Int)
        case fullDisk(room: Int)
    }

    /// By which it is ended.
    package var name: String
    package let effect: Effect
    package let groups: [Set<Int>]
    /// Whether it concerns only what an earlier group sends.
    package let isOneWay: Bool

    package init(_ name: String, _ effect: Effect, _ groups: [Set<Int>], isOneWay: Bool = false) {
        (self.name, self.effect, self.groups, self.isOneWay) = (name, effect, groups, isOneWay)
    }

    /// Whether a node is in the first group.
    package func hits(_ node: Int) -> Bool { groups.first?.contains(node) ?? false }

    /// Nil if it doesn't concern the link.
    fileprivate func link(from: Int, to: Int) -> LinkFault? {
        switch effect {
        case .partition:
            guard let near = side(from), let far = side(to), isOneWay ? near < far : near != far else { return nil }
            return LinkFault(isCut: true)
        case .isolation: return covers(from, to) ? LinkFault(isCut: true) : nil
        case .link(let fault): return covers(from, to) ? fault : nil
        case .life, .skew, .drift, .fullDisk: return nil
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
    /// What all of them do to a link.
    package func link(from: Int, to: Int) -> LinkFault {
        reduce(.sound) { sum, one in one.link(from: from, to: to).map(sum.adding) ?? sum }
    }

    /// What all of them do to a node.
    package func fault(of node: Int) -> NodeFault {
        var fault = NodeFault()
        for disruption in self where disruption.hits(node) {
            switch disruption.effect {
            case .life(let life): fault.life = Swift.max(fault.life, life)
            case .skew(let seconds): fault.skew += seconds
            case .drift(let partsPerMillion): fault.drift = partsPerMillion
            case .fullDisk(let room): fault.room = Swift.min(room, fault.room ?? room)
            case .partition, .isolation, .link: break
            }
        }
        return fault
    }
}
