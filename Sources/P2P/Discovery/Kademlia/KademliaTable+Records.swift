import NodeRecord
import Primitives
import SansIO

extension KademliaTable {
    /// The table's contact of the node, which may have its record, if it is at the same endpoint; otherwise `contact`.
    func known(_ contact: NodeContact) -> NodeContact {
        guard let entry = self[contact.id]?.contact, entry.udpEndpoint == contact.udpEndpoint else { return contact }
        return entry
    }

    /// The records of nodes at the requested distances, at most 16 (discv5-wire.md, "FINDNODE Request"). A node whose
    /// record doesn't name the endpoint at which it answers is left out: others wouldn't reach it.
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
