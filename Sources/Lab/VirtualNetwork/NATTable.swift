import StarlingSansIO

/// The filtering behaviour of a NAT. All kinds but `lenient` are from RFC 3489, and track TCP and UDP separately.
package enum NATKind: String, Sendable, CaseIterable {
    /// Admits any packet from a peer to which the node has recently sent any packet.
    case lenient
    /// Admits every peer, once the node has sent a packet from its listening port.
    case fullCone = "full-cone"
    /// Admits any port of a peer to which the node has sent a packet.
    case addressRestricted = "address-restricted"
    /// Admits only the peer's port to which the node has sent a packet.
    case portRestricted = "port-restricted"
    /// Like `portRestricted`, but each peer sees the node at a different external port.
    case symmetric
}

/// The protocol and ports of a packet, as far as they matter to a NAT.
package struct PacketPorts: Sendable {
    var isTCP = false
    /// Whether the source port is the sender's listening port.
    var isFromListener = true
    /// Whether the destination port is the one that the receiver's NAT maps for this sender. It can be false only if
    /// that NAT is symmetric.
    var isAimed = true

    package static func datagram(isAimed: Bool = true) -> Self { Self(isAimed: isAimed) }

    package static func syn(isFromListener: Bool = false, isAimed: Bool = true) -> Self {
        Self(isTCP: true, isFromListener: isFromListener, isAimed: isAimed)
    }
}

/// The mappings of one node's NAT, which decide which inbound packets it admits.
struct NATTable: Sendable {
    private struct Flow: Hashable {
        /// The remote node; nil matches any.
        var node: Int?
        var isTCP = false
    }

    let kind: NATKind
    private var lastSent: [Flow: Instant] = [:]
    private var sweep = Instant(nanoseconds: .min)

    init(_ kind: NATKind) { self.kind = kind }

    mutating func sent(to node: Int, _ ports: PacketPorts, now: Instant, memory: Duration) {
        guard kind == .lenient || ports.isFromListener && (ports.isAimed || !checksPorts) else { return }
        lastSent[flow(node, ports)] = now
        guard sweep <= now else { return }
        lastSent = lastSent.filter { $0.value + memory > now }
        sweep = now + memory
    }

    func admits(_ node: Int, _ ports: PacketPorts, now: Instant, memory: Duration) -> Bool {
        guard !checksPorts || ports.isFromListener && ports.isAimed else { return false }
        return lastSent[flow(node, ports)].map { $0 + memory > now } ?? false
    }

    private var checksPorts: Bool {
        switch kind {
        case .lenient, .fullCone, .addressRestricted: false
        case .portRestricted, .symmetric: true
        }
    }

    private func flow(_ node: Int, _ ports: PacketPorts) -> Flow {
        Flow(node: kind == .fullCone ? nil : node, isTCP: ports.isTCP && kind != .lenient)
    }
}
