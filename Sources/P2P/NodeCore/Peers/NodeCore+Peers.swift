import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPeerBook
package import StarlingPrimitives
import StarlingTopics

// Peer persistence across restarts, and the message filter for ignored peers.
extension NodeCore {
    package func isStaticPeer(_ id: NodeID) -> Bool { peers.isStatic(id) }

    /// Restores the records of an earlier run, then adds the operator's peers, which lifts their bans.
    mutating func restorePeers() {
        archive.recordDamaged(peers.restore(archive.load(), now: now))
        for warning in archive.takeWarnings() { emit(.peersForgotten(warning)) }
        for contact in configuration.staticPeers.compactMap(\.contact) { peers.addStatic(contact, now: now) }
        for key in configuration.trustedPeers + configuration.privatePeers { peers.addTrusted(key.nodeID, now: now) }
    }

    /// Writes the records of peers that have changed since the last write.
    mutating func savePeers(isLast: Bool = false) {
        let records = archive.lastRecords.take() ?? peers.collectRecords(now: now)
        if isLast, archive.isWriting { archive.lastRecords = records }
        if let job = archive.write(records, now: now) { run(job, for: .archive(ticket: job.ticket)) }
        if isLast { archive.close() }
    }

    mutating func peersSaved(_ ticket: UInt64) {
        if let error = archive.writeCompleted(ticket) {
            emit(.peersForgotten("the peer database can't be written: \(error)"))
        }
        if archive.lastRecords != nil { savePeers(isLast: true) }
    }

    /// Returns whether to handle a message. Only ignored peers are filtered. A dropped message isn't marked as seen, so
    /// it counts as new when another peer delivers it.
    mutating func admitMessage(_ message: UInt8, of index: Int, from id: ConnectionID) -> Bool {
        let isIgnored = connections.peerID(id).map { peers.isIgnored($0, now: now) } ?? false
        if index == hosts.topics2.index { hosts.topics2.capability.setIgnored(isIgnored, id) }
        guard isIgnored else { return true }
        let use = hosts[hosts.roster.owner(of: index)]?.use(of: message, at: index) ?? .other
        return connections[id]?.admitsWhileIgnored(use, now: time.now) ?? false
    }
}
