import DevP2P
import Discovery
import NodeRecord
import PeerBook
import Primitives
import Reach
import SansIO

extension NodeCore {
    mutating func datagram(_ bytes: [UInt8], from: Endpoint) {
        guard configuration.discoveryEnabled, hosts.allows(from.ip) else { return }
        discovery.receive(bytes[...], from: from, now: now)
    }

    /// Carries out the effects of discovery.
    mutating func drainDiscovery() {
        guard configuration.discoveryEnabled else { return }
        if let warning = time.compare(expirations: discovery.takeExpirations()) { emit(warning) }
        // Further rounds contain the responses to requests of protocols that no host answers.
        while case let effects = discovery.takeEffects(), !effects.isEmpty {
            for effect in effects { perform(effect) }
        }
        discovery.sample?.demand = peers.candidateDemand
    }

    private mutating func perform(_ effect: DiscoveryEffect) {
        switch effect {
        case .send(let bytes, let to):
            guard hosts.allows(to.ip) else { return }
            upload.note(control: bytes.count, now: now)
            append(.sendDatagram(bytes, to: to))
        case .found(let contact, let version):
            // Without a signed record, the TCP port is hearsay.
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
