import StarlingFaults
import StarlingVirtualNetwork

/// The `members` section of a playbook: the settings in which single nodes differ from the others.
package struct Members: Sendable {
    package struct Member: Sendable {
        /// Whether the node stays down until a step starts it.
        package var isLate: Bool = false
        package var hasQUIC: Bool = false
        package var options: MemberOptions = .init()
        var peers: [Int] = []
        var sentries: [Int]?
        var bootnodes: [Int]?
        var usesDiscovery: Bool = true
    }

    private static let wiringKeys: [String] = ["peers", "sentries", "bootnodes", "discovery"]

    private(set) var byNode: [Int: Member] = [:]

    init() {}

    init(_ field: ScenarioField, _ roster: Roster, topology: NetworkShape) throws(ScenarioError) {
        for entry in try field.list() {
            let keys = try entry.members(["nodes", "late", "quic", "options"] + Self.wiringKeys)
            guard let nodes = try keys["nodes"]?.selection(roster) else { throw entry.error("needs 'nodes'") }
            if topology != .discovery, let wired = Self.wiringKeys.lazy.compactMap({ keys[$0] }).first {
                throw wired.error("conflicts with the topology \(topology); remove one of the two")
            }
            for node in nodes.sorted() {
                func others(_ key: String) throws(ScenarioError) -> [Int]? {
                    try keys[key]?.selection(roster).subtracting([node]).sorted()
                }
                var member = byNode[node] ?? Member()
                member.isLate = try keys["late"]?.bool() ?? member.isLate
                member.hasQUIC = try keys["quic"]?.bool() ?? member.hasQUIC
                member.usesDiscovery = try keys["discovery"]?.bool() ?? member.usesDiscovery
                member.peers += try others("peers") ?? []
                member.sentries = try others("sentries") ?? member.sentries
                member.bootnodes = try others("bootnodes") ?? member.bootnodes
                if let options = keys["options"] {
                    member.options = member.options.overridden(by: try MemberOptions(options))
                }
                guard member.sentries == nil || member.peers.isEmpty && member.bootnodes == nil && !member.hasQUIC,
                    member.usesDiscovery || member.bootnodes == nil, member.sentries?.isEmpty != true
                else {
                    throw entry.error(
                        "conflicts for \(Roster.name(node)): 'sentries' needs other nodes, and excludes 'peers', "
                            + "'bootnodes' and 'quic'; 'bootnodes' needs discovery")
                }
                byNode[node] = member
            }
        }
    }

    package var isEmpty: Bool { byNode.isEmpty }
    package subscript(node: Int) -> Member? { byNode[node] }

    /// The nodes that stay down until a step starts them.
    var late: Set<Int> { Set(byNode.filter(\.value.isLate).keys) }

    func apply(to wiring: inout [Wiring]) {
        for (node, member) in byNode.sorted(by: { $0.key < $1.key }) {
            wiring[node].staticPeers = member.peers
            wiring[node].bootnodes = member.bootnodes
            wiring[node].usesDiscovery = member.usesDiscovery
            if let sentries = member.sentries { wiring.hide(node, behind: sentries) }
        }
        let entries = wiring.indices.filter { wiring[$0].usesDiscovery && !late.contains($0) }.prefix(4)
        for node in wiring.indices where wiring[node].usesDiscovery && wiring[node].bootnodes == nil {
            wiring[node].bootnodes = entries.filter { $0 != node }
        }
    }
}
