import DevP2P
import Discovery
package import NodeRecord
import PeerBook
package import Primitives
import Reach
import SansIO

extension NodeCore {
    /// The addresses at which a node may accept connections. They may be outdated or false.
    package func knownContacts(of id: NodeID) -> [NodeContact] {
        (discovery.knownContacts(of: id) + [peers.contact(of: id)].compactMap(\.self)).filter { $0.tcpPort != 0 }
    }

    mutating func handleDatagram(_ bytes: [UInt8], from: Endpoint) {
        guard configuration.discoveryEnabled, hosts.allows(from.ip) else { return }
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
        discovery.sample?.demand = peers.candidateDemand
    }

    /// The URL under which a node is configured as a bootnode, if that has a TCP port.
    private func bootnode(_ contact: NodeContact) -> EnodeURL? {
        configuration.bootnodes.first { $0.publicKey == contact.publicKey }
            .flatMap { $0.name ?? $0.contact?.enode }.flatMap { $0.tcpPort == 0 ? nil : $0 }
    }

    private mutating func perform(_ effect: DiscoveryEffect) {
        switch effect {
        case .send(let bytes, let to):
            guard hosts.allows(to.ip) else { return }
            upload.recordControl(bytes: bytes.count, now: now)
            append(.sendDatagram(bytes, to: to))
        case .entryPointSilent(let contact):
            guard bootnode(contact) != nil, peers.contact(of: contact.id) == nil else { return }
            peers.addCandidate(contact, from: .bootnode, now: now)
        case .found(var contact, let version):
            if let url = bootnode(contact) {
                // A container doesn't know the port under which it is published.
                if contact.tcpPort != 0, url.udpPort == contact.udpPort { contact.tcpPort = url.tcpPort }
                peers.returned(contact.id, to: contact.ip, now: now)
            }
            // Without a signed record, the TCP port is unverified.
            let source: ContactSource =
                contact.record == nil ? .hearsay(by: contact.id) : version == .v4 ? .discv4 : .discv5
            peers.addCandidate(contact, from: source, now: now)
            reach?.found(contact, now: time.now)
            if contact.record != nil { callAll(.nodeFound(contact)) }
        case .returned(let id, let ip): peers.returned(id, to: ip, now: now)
        case .talkRequested(let request): talkRequested(request)
        case .talkEnded(let ticket, let response): talkEnded(ticket, response)
        }
    }
}
