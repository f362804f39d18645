import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeLists
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives

// Unverified peer addresses: from peer exchange, DNS node lists and the local network.
extension NodeCore {
    /// Adds an unverified address as a dial candidate.
    ///
    /// - Parameter sourceIP: the reporter's address, which determines the address ranges that it may advertise.
    /// - Returns: the reason if the candidate is rejected.
    @discardableResult
    private mutating func addUnverified(
        _ contact: NodeContact, from source: ContactSource, at sourceIP: IPAddress
    ) -> CandidateRefusal? {
        guard RelayRules.mayName(contact.ip, port: contact.tcpPort, from: sourceIP),
            (try? contact.publicKey.validated()) != nil
        else { return .notDialable }
        return peers.addCandidate(contact, from: source, now: now)
    }

    /// Adds the nodes that a peer has advertised, except for addresses that it can't know.
    mutating func addUnverified(_ contacts: [NodeContact], from peer: Peer) {
        // Any web page can connect from a visitor's local network, and must not direct dials into it.
        guard !peer.connection.isBrowser else { return }
        for contact in contacts { addUnverified(contact, from: .peerExchange(by: peer.id), at: peer.endpoint.ip) }
    }

    /// Seeds discovery with these nodes if its table has no live node.
    private mutating func seedDiscovery(with contacts: [NodeContact], from sourceIP: IPAddress) {
        guard configuration.discoveryEnabled, discovery.table.liveCount == 0 else { return }
        discovery.learn(contacts, from: sourceIP, now: now)
    }

    // MARK: Node lists

    /// Starts the node list lookups that are due.
    mutating func crawlLists() {
        let lookups = dns.lists.lookups(needsPeers: peers.lacksDialedPeers, now: now, using: &random)
        for lookup in lookups { append(.resolveTexts(lookup)) }
    }

    mutating func textsResolved(_ lookup: TextLookup, _ texts: [String]?) {
        guard !isStopping else { return }
        switch dns.lists.resolved(lookup, texts, now: now) {
        case .node(let record, let list): addCandidate(record, from: list)
        case .failed(let error, _, let delay): emit(.nameNotFound("\(error)", again: delay))
        case .nothing: break
        }
        saveLists()
        crawlLists()
    }

    private var listRecords: Records { Records(archive.store, owner: "dns") }

    /// Restores the sequence numbers of the node lists, so that an older version of a list is refused after a restart too.
    mutating func restoreLists() {
        if let warning = dns.lists.restore(from: listRecords, now: now) { emit(.peersForgotten(warning)) }
    }

    private mutating func saveLists() {
        if let job = dns.lists.save(to: listRecords, now: now) { run(job, for: .nodeLists(ticket: job.ticket)) }
    }

    mutating func listsSaved(_ ticket: UInt64) {
        if let error = dns.lists.writeCompleted(ticket, now: now) {
            emit(.peersForgotten("the sequence numbers of the node lists can't be written: \(error)"))
        } else {
            saveLists()
        }
    }

    private mutating func addCandidate(_ record: NodeRecord, from list: NodeListURL) {
        guard let contact = NodeContact(record, in: configuration.addresses.reachable) else { return }
        // Only a node that is on a local network accepts local addresses from a list.
        let localIP = discovery.localRecord.endpoint?.ip ?? configuration.advertisedIP
        let refusal = addUnverified(contact, from: .nodeList(list.publicKey.nodeID), at: localIP)
        if refusal == .hearsayFull { dns.lists.pause(list, now: now) }
        if refusal == nil { seedDiscovery(with: [contact], from: localIP) }
        // Such a node is never contacted, so its record is the only sign that this node has missed a fork.
        if refusal == .wrongFork { callAll(.nodeFound(contact)) }
    }

    // MARK: The local network

    mutating func handleMulticast(_ bytes: [UInt8], from source: Endpoint) {
        guard hosts.allows(source.ip) else { return }
        let contacts = dns.local?.received(bytes, from: source, now: time.now, using: &random) ?? []
        for contact in contacts where contact.id != discovery.id {
            if addUnverified(contact, from: .localNetwork, at: source.ip) == nil {
                seedDiscovery(with: [contact], from: source.ip)
            }
        }
    }
}
