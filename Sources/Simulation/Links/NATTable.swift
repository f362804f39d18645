import SansIO

/// What a NAT lets in, in the words of RFC 3489. All but the first keep TCP and UDP apart.
package enum NATKind: String, Sendable, CaseIterable {
    /// Anything from a node to which its own has recently sent anything.
    case lenient
    /// Anybody, once its node has sent something from the port.
    case fullCone = "full-cone"
    /// Any port of a node to which its own has sent something.
    case addressRestricted = "address-restricted"
    /// Only the port to which its node has sent something.
    case portRestricted = "port-restricted"
    /// The same, and each node sees its node at another port.
    case symmetric
}

/// What a NAT looks at in a packet, beside the addresses.
package struct PacketPorts: Sendable {
    var isTCP = false
    /// Whether it comes from the port that its sender listens on.
    var isFromListener = true
    /// Whether it goes to the port at which the sender can see the receiver. Only a symmetric NAT has others.
    var isAimed = true

    package static func datagram(isAimed: Bool = true) -> Self { Self(isAimed: isAimed) }

    package static func syn(isFromListener: Bool = false, isAimed: Bool = true) -> Self {
        Self(isTCP: true, isFromListener: isFromListener, isAimed: isAimed)
    }
}

/// The nodes whose packets a NAT lets through.
struct NATTable: Sendable {
    private struct Flow: Hashable {
        /// Nil for any.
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
