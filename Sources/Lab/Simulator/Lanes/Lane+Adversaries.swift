import StarlingDevP2P
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

// Applies the `Behaviour` of adversaries.
extension Lane {
    func scheduleBehaviour(of node: SimulatedNode) {
        guard let period = node.behaviour?.period else { return }
        schedule(.behaviourTimer(node.behaviourGeneration), at: now + period, node)
    }

    func runBehaviour(_ generation: Int, of node: SimulatedNode) {
        guard generation == node.behaviourGeneration else { return }
        let others = simulation.nodes.filter { $0.index != node.index }.map {
            Endpoint(ip: $0.endpoint.ip, port: $0.configuration.udpPort)
        }
        let actions = node.behaviour?.deeds(of: node, among: others, now: node.clock.local(now), random: &node.random)
        perform(actions ?? [], by: node)
        scheduleBehaviour(of: node)
    }

    func perform(_ actions: [AdversaryAction], by node: SimulatedNode) {
        for action in actions {
            switch action {
            case .message(let message, let id):
                guard let connection = node.connections[id] else { continue }
                connection.replace([], by: [message])
                send(messages: [message], on: id, connection, of: node)
            case .bytes(let bytes, let id):
                guard let connection = node.connections[id] else { continue }
                send(bytes, on: id, connection, of: node)
            case .datagram(let bytes, let to): sendDatagram(bytes, to: to, from: node)
            case .connect(let contact): handle(.addPeer(.contact(contact)), at: node)
            }
        }
    }
}

extension SimulatedNode {
    /// The messages that the node sends after its behaviour has changed them.
    func outgoing(
        _ messages: [OutboundMessage], on connection: ConnectionID, now: Instant
    ) -> [OutboundMessage] {
        guard behaviour != nil else { return messages }
        let capabilities = core.localHello.capabilities
        return messages.flatMap { message in
            let outgoing = OutgoingMessage(
                message: message, capability: capabilities[message.capability].name, connection: connection, now: now)
            return behaviour?.outgoing(outgoing, by: self) ?? [message]
        }
    }

    /// The datagram that the node sends after its behaviour has changed it.
    func outgoing(_ datagram: [UInt8]) -> [UInt8] {
        behaviour?.outgoing(datagram: datagram, by: self) ?? datagram
    }

    /// Returns an adversary's reactions to the messages in an input.
    func reactions(to input: NodeInput, now: Instant) -> [AdversaryAction] {
        guard behaviour != nil, case .connection(let id, let events) = input else { return [] }
        let capabilities = core.localHello.capabilities
        return events.flatMap { event -> [AdversaryAction] in
            guard case .message(let index, let message, let payload) = event, capabilities.indices.contains(index)
            else { return [] }
            let incoming = IncomingMessage(
                capability: capabilities[index].name, id: message, payload: payload, connection: id, now: now)
            return behaviour?.incoming(incoming, at: self) ?? []
        }
    }
}
