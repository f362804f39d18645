package import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingStorage
import StarlingSync

/// Makes a complete node respond to `eth` and `snap` requests like another client. It remains honest, and keeps its own
/// capabilities and gossip, so a profile without `snap` sends empty responses.
package struct ClientBehaviour: Behaviour {
    private let profile: ClientProfile
    private let emptyState = StateServer(ChainStore(MemoryStore()))

    package init(_ profile: ClientProfile) { self.profile = profile }

    package mutating func incoming(_ incoming: IncomingMessage, at node: SimulatedNode) -> [AdversaryAction] {
        let name = incoming.capability
        guard replacesResponse(incoming.id &+ 1, of: name),
            let peer = node.peers(sharing: name.name).first(where: { $0.peer.connection == incoming.connection })
        else { return [] }
        if let request = incoming.eth, let version = EthVersion(rawValue: name.version) {
            let response = ClientServer(profile, chain: ChainStore(node.store)).response(to: request, version: version)
            return response.map { [peer.sendAction($0)] } ?? []
        }
        let state = profile.snap == .served ? StateServer(ChainStore(node.store)) : emptyState
        guard
            case .request(let id, let request)? = try? SnapMessage(
                id: incoming.id, payload: incoming.payload[...], version: name.version),
            let response = try? state.response(to: request, id: id, maxBytes: profile.maxStateBytes ?? 1_024)
        else { return [] }
        return [
            .message(OutboundMessage(response, version: name.version, capability: peer.place), to: incoming.connection)
        ]
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        replacesResponse(outgoing.message.id, of: outgoing.capability) ? [] : [outgoing.message]
    }

    /// In both protocols, a response's message ID follows its request's.
    private func replacesResponse(_ id: UInt8, of capability: CapabilityName) -> Bool {
        switch capability.name {
        case "eth": [.blockHeaders, .blockBodies, .receipts].contains(EthMessageID(rawValue: id))
        case "snap": (profile.snap != .served || profile.maxStateBytes != nil) && id % 2 == 1
        default: false
        }
    }
}
