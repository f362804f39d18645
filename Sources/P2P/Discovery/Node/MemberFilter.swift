import StarlingNodeRecord
package import StarlingPrimitives
import StarlingSansIO

/// Restricts the exchange of addresses to the members of a permissioned network.
///
/// Only members get the addresses of other nodes. Only members are relayed too, because a stranger would learn the
/// address of each member that then pings it.
package struct MemberFilter: Sendable {
    /// Nil for an open network.
    private let test: (@Sendable (NodeID, IPAddress) -> Bool)?

    package init(_ test: (@Sendable (NodeID, IPAddress) -> Bool)? = nil) { self.test = test }

    func allows(_ id: NodeID, at ip: IPAddress) -> Bool { test?(id, ip) ?? true }

    /// The response to a FINDNODE of discv4.
    func nodes(for request: NodesRequest, in table: KademliaTable) -> [NodeContact] {
        guard allows(request.sender, at: request.endpoint.ip) else { return [] }
        // Strangers in the table must not displace members from the response.
        let count: Int = test == nil ? KademliaTable.bucketSize : table.count
        let nodes: [NodeContact] = table.closestLive(to: request.target, count: count).filter {
            mayName($0, to: request.endpoint.ip)
        }
        return Array(nodes.prefix(KademliaTable.bucketSize))
    }

    /// The records of live nodes at the requested distances, at most 16 (discv5-wire.md, "FINDNODE Request"). A node is
    /// left out if its record doesn't contain the endpoint at which it responds, because others couldn't reach it.
    func records(
        for request: RecordRequest, in table: KademliaTable, own: NodeRecord, _ random: inout NodeRandom
    ) -> [NodeRecord] {
        let ip: IPAddress = request.peer.endpoint.ip
        guard allows(request.peer.id, at: ip) else { return request.distances.contains(0) ? [own] : [] }
        var records: [NodeRecord] = []
        var seen: Set<Int> = []
        for distance in request.distances where distance <= MessageV5.maxDistance && seen.insert(distance).inserted {
            guard records.count < KademliaTable.bucketSize else { break }
            if distance == 0 {
                records.append(own)
                continue
            }
            let nodes: [NodeContact] = table.live(at: distance, by: .v5).filter { mayName($0, to: ip) }
            records += nodes.compactMap { node in node.record.flatMap { $0.names(node.udpEndpoint) ? $0 : nil } }
                .shuffled(using: &random)
        }
        return Array(records.prefix(KademliaTable.bucketSize))
    }

    private func mayName(_ contact: NodeContact, to ip: IPAddress) -> Bool {
        RelayRules.mayRelay(contact.ip, from: ip) && allows(contact.id, at: contact.ip)
    }
}
