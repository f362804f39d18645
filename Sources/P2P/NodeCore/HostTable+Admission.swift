import StarlingAdmission
import StarlingDevP2P
import StarlingDiscovery
import StarlingPrimitives

// The kernel's requests to the admission gate. A node without a gate allows everything.
extension HostTable {
    func allows(_ address: IPAddress) -> Bool { gate?.capability.allows(address) ?? true }

    mutating func mayAccept(from address: IPAddress, _ time: NodeTime) -> Bool {
        gate?.capability.mayAccept(from: address, unixTime: time.unixTime) ?? true
    }

    mutating func mayDial(_ id: NodeID, at address: IPAddress, _ isConfigured: Bool, _ time: NodeTime) -> Bool {
        gate?.capability.mayDial(id, at: address, isConfigured: isConfigured, unixTime: time.unixTime) ?? true
    }

    func mayTalk(to id: NodeID, at address: IPAddress, _ isConfigured: Bool, _ time: NodeTime) -> Bool {
        gate?.capability.mayTalk(to: id, at: address, isConfigured: isConfigured, unixTime: time.unixTime) ?? true
    }

    /// Discovery's filter, for the gate's present state.
    func memberFilter(_ time: NodeTime) -> MemberFilter {
        guard let gate = gate?.capability else { return MemberFilter() }
        return MemberFilter { [unixTime = time.unixTime] in gate.isMember($0, at: $1, unixTime: unixTime) }
    }

    /// Whether the gate has yet to recognize a node as a member. Such a node may present its credential even if all
    /// slots are taken, so that discovery can then name other members to it.
    func isStranger(_ id: NodeID, at address: IPAddress, _ time: NodeTime) -> Bool {
        gate?.capability.isMember(id, at: address, unixTime: time.unixTime) == false
    }

    /// Passes a peer to the gate, which emits `admitted` or disconnects it.
    mutating func requestAdmission(of peer: Peer, _ node: inout HostContext<any Sendable>) {
        guard let index = gate?.index else { return }
        if peer.shared.contains(AdmissionGate.name) { call(.gate, .joined(peer, index: index), &node) }
        withGate(&node) { $0.greeted(peer, &$1) }
    }

    /// Whether a capability receives a peer's messages before the session is open.
    func isActive(_ capability: Int, _ isAdmitted: Bool) -> Bool {
        isAdmitted && roster.hasHandshake(at: capability) || capability == gate?.index
    }

    mutating func withGate(
        _ node: inout HostContext<any Sendable>,
        _ body: (inout AdmissionGate, inout CapabilityContext<AdmissionGate>) -> Void
    ) {
        roster.enqueue(gate?.run(&node, body), from: .gate, as: HostEvent.admission)
    }
}
