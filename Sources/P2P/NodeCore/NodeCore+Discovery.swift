import StarlingDevP2P
import StarlingDiscovery
import StarlingNAT
package import StarlingNodeRecord
import StarlingPeerBook
package import StarlingPrimitives

extension NodeCore {
    /// The addresses at which a node may accept connections. They may be outdated or false.
    package func knownContacts(of id: NodeID) -> [NodeContact] {
        (discovery.knownContacts(of: id) + [peers.contact(of: id)].compactMap(\.self)).filter { $0.tcpPort != 0 }
    }

    mutating func handleDatagram(_ bytes: [UInt8], from: Endpoint) {
        guard configuration.discoveryEnabled, hosts.allows(from.ip) else { return }
        discovery.members = hosts.memberFilter(time)
        discovery.receive(bytes[...], from: from, now: now)
    }

    /// Performs discovery's pending effects.
    mutating func drainDiscovery() {
        guard configuration.discoveryEnabled else { return }
        if let warning = time.record(expirations: discovery.takeExpirations()) { emit(warning) }
        // Later rounds contain the empty responses to TALKREQ protocols that no host serves.
        while case let effects = discovery.takeEffects(), !effects.isEmpty {
            for effect in effects { perform(effect) }
        }
        discovery.sample?.demand = dialing?.dialsDiscoveredNodes == false ? 0 : peers.candidateDemand
    }

    mutating func addDiscovered(_ contact: NodeContact, by version: DiscoveryVersion) {
        guard dialing?.dialsDiscoveredNodes != false || peers.contact(of: contact.id) != nil else { return }
        peers.addCandidate(configuration.withURLPort(contact), from: contact.source(version), now: now)
    }

    private mutating func perform(_ effect: DiscoveryEffect) {
        switch effect {
        case .send(let bytes, let to):
            guard hosts.allows(to.ip) else { return }
            upload.recordControl(bytes: bytes.count, now: now)
            append(.sendDatagram(bytes, to: to))
        case .entryPointSilent(let contact):
            guard configuration.bootnode(contact) != nil, peers.contact(of: contact.id) == nil else { return }
            peers.addCandidate(contact, from: .bootnode, now: now)
        case .found(let contact, let version):
            addDiscovered(contact, by: version)
            reach?.found(contact, now: time.now)
            if contact.record != nil { callAll(.nodeFound(contact)) }
        case .returned(let id, let ip): peers.returned(id, to: ip, now: now)
        case .endpointChanged(let former, let current):
            emit(NodeEvent(.endpointChanged(from: former, to: current)))
        case .talkRequested(let request): talkRequested(request)
        case .talkEnded(let ticket, let response): talkEnded(ticket, response)
        }
    }
}

extension NodeContact {
    /// Without a signed record, the TCP port is unverified.
    fileprivate func source(_ version: DiscoveryVersion) -> ContactSource {
        record == nil ? .peerExchange(by: id) : version == .v4 ? .discv4 : .discv5
    }
}
