import StarlingDevP2P
package import StarlingNodeRecord
package import StarlingPrimitives
package import StarlingSansIO

/// The peer book's view of one node, which explains why it is or isn't connected.
package struct DialStatus: Sendable {
    package var summary: String = ""
    package var isConnected: Bool = false
    /// Nil unless it is a dial candidate.
    package var candidate: (endpoint: Endpoint, source: PeerSource.Kind, since: Instant)?
    package var lastDial: Instant?
    package var lastFailure: (failure: DialFailure, at: Instant)?
    /// The number of consecutive failures.
    package var failures: Int = 0
    package var score: Int = 0
    /// The earliest time of the next dial; nil if none is planned.
    package var nextDial: Instant?
}

/// Diagnostic queries about a peer book.
package struct PeerInspector {
    let book: PeerBook

    package init(_ book: PeerBook) { self.book = book }

    /// The candidates, the connected nodes and the nodes with a score or a ban, in any order.
    package var knownIDs: [NodeID] {
        var ids = book.candidates.ids + book.connections.all.compactMap(\.node)
        ids += book.namedStatics.union(book.standings.nodes.keys)
        for case .node(let id) in book.manualBans.expiries.keys { ids.append(id) }
        return ids
    }

    /// - Parameter discovered: the node's entry in the discovery table.
    package func dialStatus(of id: NodeID, discovered: NodeContact?, now: Instant) -> DialStatus {
        var status = DialStatus(
            lastDial: book.candidates[id]?.lastDial, lastFailure: book.backoff.lastFailure(of: id),
            failures: book.backoff.failures(of: id), score: book.score(of: id, now: now))
        status.candidate = book.candidates[id].map { ($0.contact.tcpEndpoint, $0.origin, $0.since) }
        status.isConnected = book.connections.links(of: id).contains { $0.phase == .ready }
        if status.isConnected {
            status.summary = "it is connected"
        } else if let reason = dialObstacle(of: id, book.contact(of: id) ?? discovered, now: now) {
            status.summary = reason
        } else {
            status.nextDial = book.candidates.readyAt(id) ?? now
            status.summary =
                status.lastFailure.map { "\($0.failure), and it will be dialed again" } ?? "it will be dialed"
        }
        return status
    }

    private func dialObstacle(of id: NodeID, _ contact: NodeContact?, now: Instant) -> String? {
        if id == book.localID { return "\(CandidateRefusal.isSelf)" }
        if !book.connections.links(of: id).isEmpty { return "a connection is being opened" }
        if !book.isOperatorPeer(id),
            let ban = book.manualBans.active(now: now).last(where: { $0.target.matches(id, at: contact?.ip) })
        {
            return
                "the operator has banned \(ban.target == .node(id) ? "it" : "\(ban.target)"); see 'starling peers unban'"
        }
        if let ban = book.standings.ban(of: id, now: now) {
            return "it is banned for: \(ban.offence.words); see 'starling peers unban'"
        }
        guard let contact else {
            return book.isStatic(id)
                ? "its host name isn't resolved yet" : "this node knows no address for it; add it with admin_addPeer"
        }
        if !book.isStatic(id), let refusal = book.candidateRefusal(of: contact, from: .discv4, now: now) {
            return "\(refusal)"
        }
        guard book.candidates[id] != nil else {
            return "it is in the discovery table, but is unverified or was removed; add it with admin_addPeer"
        }
        switch book.checkDial(id, now: now) {
        case nil, .alreadyConnected, .notCandidate: return nil
        case .noSlot:
            return "this node has no free outbound slot; raise --maxpeers, or make it a static and trusted node"
        case .excluded: return "\(PeerRefusal.excluded); see 'starling peers unban'"
        case .subnetFull, .dialedSubnetFull, .networkGroupFull:
            return "this node has enough peers in its address range; add it with admin_addPeer"
        }
    }
}
