import NodeRecord
import Primitives
import SansIO

extension KademliaTable {
    /// Returns the table's contact for the node, which may include its record, if the endpoints match; otherwise
    /// `contact`.
    func known(_ contact: NodeContact) -> NodeContact {
        guard let entry = self[contact.id]?.contact, entry.udpEndpoint == contact.udpEndpoint else { return contact }
        return entry
    }

    /// The records of live nodes at the requested distances, at most 16 (discv5-wire.md, "FINDNODE Request"). A node is
    /// left out if its record doesn't contain the endpoint at which it responds, because others couldn't reach it.
    func records(for request: RecordRequest, own: NodeRecord, random: inout NodeRandom) -> [NodeRecord] {
        var records: [NodeRecord] = []
        var seen: Set<Int> = []
        for distance in request.distances where distance <= MessageV5.maxDistance && seen.insert(distance).inserted {
            guard records.count < Self.bucketSize else { break }
            if distance == 0 {
                records.append(own)
                continue
            }
            let nodes: [NodeContact] = live(at: distance, by: .v5)
                .filter { RelayRules.mayRelay($0.ip, from: request.peer.endpoint.ip) }
            records += nodes.compactMap { node in node.record.flatMap { $0.names(node.udpEndpoint) ? $0 : nil } }
                .shuffled(using: &random)
        }
        return Array(records.prefix(Self.bucketSize))
    }
}
