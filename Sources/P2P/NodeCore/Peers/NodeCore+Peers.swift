import DevP2P
import EthCrypto
import NodeRecord
import PeerBook
package import Primitives
import SansIO
import Topics

// The records of peers that survive a restart, the contacts that peers name, and the treatment of ignored peers.
extension NodeCore {
    package func isStaticPeer(_ id: NodeID) -> Bool { peers.isStatic(id) }

    /// Restores the records of an earlier run, then adds the operator's peers, which ends their bans.
    mutating func restorePeers() {
        archive.noteLosses(peers.restore(archive.load(), now: now))
        for line in archive.takeLosses() { append(.notice(.storageFailed(line))) }
        for contact in configuration.staticPeers.compactMap(\.contact) { peers.addStatic(contact, now: now) }
        for key in configuration.trustedPeers + configuration.privatePeers { peers.addTrusted(key.nodeID, now: now) }
    }

    /// Writes the records of peers that have changed since the last write.
    mutating func savePeers(isLast: Bool = false) {
        let records = peers.collectRecords(now: now)
        if let job = archive.write(records, now: now) { run(job, for: .archive(ticket: job.ticket)) }
        if isLast { archive.close() }
    }

    mutating func peersSaved(_ ticket: UInt64) {
        guard let error = archive.finished(ticket) else { return }
        append(.notice(.storageFailed("the peer database can't be written: \(error)")))
    }

    /// Adds the nodes that a peer has named as hearsay. Addresses that the peer can't know are left out.
    mutating func addHearsay(_ contacts: [NodeContact], from peer: Peer) {
        // Any web page can connect from a visitor's local network, and must not direct dials into it.
        guard !peer.connection.isBrowser else { return }
        for contact in contacts { addHearsay(contact, from: .hearsay(by: peer.id), at: peer.endpoint.ip) }
    }

    /// Decides whether a message is handled, as all are unless the peer is ignored. A dropped message isn't marked as
    /// seen, so it counts as new when another peer delivers it.
    mutating func admitMessage(_ message: UInt8, of index: Int, from id: ConnectionID) -> Bool {
        guard let peer = connections.member(id), peers.isIgnored(peer, now: now) else { return true }
        let use = hosts[hosts.roster.owner(of: index)]?.use(of: message, at: index) ?? .other
        return connections[id]?.admitsWhileIgnored(use, now: time.now) ?? false
    }
}
