import StarlingNodeRecord
package import StarlingPrimitives
import StarlingSansIO

/// The endpoint that this node advertises for each address family. In order of precedence, it comes from a port
/// mapping, from peers' statements (`EndpointPredictor`), from a provisional address, or from the configuration.
package struct LocalEndpoint: Sendable {
    /// The external endpoint of a NAT port mapping.
    struct Forwarded: Sendable {
        let udp: Endpoint
        let tcpPort: UInt16
    }

    private var v4: IPAddress?
    private var v6: IPAddress?
    private var forwardedV4: Forwarded?
    private var forwardedV6: Forwarded?
    /// The families in which the statements of peers replace the configured address.
    private let learned: AddressFamilies
    let udpPort: UInt16
    let tcpPort: UInt16
    /// The addresses of this host's interfaces. One statement is enough for these, since it can't redirect peers to
    /// another host.
    package var interfaces: [IPAddress] = []
    /// Addresses with less evidence than ten statements. They replace only a configured address of a narrower scope.
    private var provisionalV4: IPAddress?
    private var provisionalV6: IPAddress?
    private var predictor = EndpointPredictor()
    private(set) var learnedV4: Endpoint?
    private(set) var learnedV6: Endpoint?

    /// - Parameter addresses: at most one per family. Each is advertised until peers report another one.
    init(addresses: [IPAddress], learning learned: AddressFamilies, udpPort: UInt16, tcpPort: UInt16) {
        v4 = addresses.first { $0.isV4 }
        v6 = addresses.first { !$0.isV4 }
        self.learned = learned
        self.udpPort = udpPort
        self.tcpPort = tcpPort
    }

    /// The advertised IPv4 discovery endpoint.
    private var endpointV4: Endpoint? {
        forwardedV4?.udp ?? learnedV4 ?? (provisionalV4 ?? v4).map { Endpoint(ip: $0, port: udpPort) }
    }
    private var endpointV6: Endpoint? {
        forwardedV6?.udp ?? learnedV6 ?? (provisionalV6 ?? v6).map { Endpoint(ip: $0, port: udpPort) }
    }

    /// The advertised discovery endpoint, preferably IPv4; nil if no address is known.
    var endpoint: Endpoint? { endpointV4 ?? endpointV6 }

    /// The advertised discovery endpoint of one address family.
    func endpoint(isV4: Bool) -> Endpoint? { isV4 ? endpointV4 : endpointV6 }

    /// Advertises the external endpoint of a port mapping, regardless of peers' statements.
    package mutating func setForwarded(udp: Endpoint, tcpPort: UInt16) {
        setForwarded(Forwarded(udp: udp, tcpPort: tcpPort), in: AddressFamilies(of: udp.ip))
    }

    package mutating func endForwarding(in family: AddressFamilies) { setForwarded(nil, in: family) }

    private mutating func setForwarded(_ forwarded: Forwarded?, in family: AddressFamilies) {
        if family == .v4 { forwardedV4 = forwarded } else { forwardedV6 = forwarded }
    }

    /// Advertises an address until peers report another one.
    package mutating func assume(_ ip: IPAddress) {
        if ip.isV4 {
            (v4, learnedV4, provisionalV4) = (ip, nil, nil)
        } else {
            (v6, learnedV6, provisionalV6) = (ip, nil, nil)
        }
    }

    /// Advertises an address at which other nodes have reached this one, unless a better one is known. Returns whether it is new.
    @discardableResult
    package mutating func reached(at ip: IPAddress) -> Bool {
        let configured = (ip.isV4 ? v4 : v6) ?? .loopback
        guard learned.contains(ip), !ip.isLinkLocal, ip.scope > configured.scope else { return false }
        if let current = ip.isV4 ? provisionalV4 : provisionalV6 {
            guard ip.scope > current.scope || ip.scope == current.scope && !interfaces.contains(current) else {
                return false
            }
        }
        if ip.isV4 { provisionalV4 = ip } else { provisionalV6 = ip }
        return true
    }

    /// Discards the statements after a network change, and provisional addresses that aren't those of an interface.
    mutating func forgetStatements() {
        predictor = EndpointPredictor()
        if provisionalV4.map(interfaces.contains) == false { provisionalV4 = nil }
        if provisionalV6.map(interfaces.contains) == false { provisionalV6 = nil }
    }

    /// Handles a peer's statement of our endpoint. Returns whether a learned or provisional address changed.
    ///
    /// - Parameter isVote: false if the statement can only confirm the address of an interface.
    mutating func stated(_ stated: Endpoint, by host: IPAddress, isVote: Bool, now: Instant) -> Bool {
        // A link-local IPv6 address is unusable without its zone, which a record can't contain.
        guard learned.contains(stated.ip), stated.ip.isV4 || !stated.ip.isLinkLocal else { return false }
        if isVote { predictor.add(stated, by: host, now: now) }
        let isNew =
            interfaces.contains(stated.ip) && RelayRules.mayRelay(stated.ip, from: host) && reached(at: stated.ip)
        let isV4 = stated.ip.isV4
        guard isVote, let predicted = predictor.prediction(isV4: isV4), predicted != (isV4 ? learnedV4 : learnedV6)
        else { return isNew }
        if isV4 { learnedV4 = predicted } else { learnedV6 = predicted }
        return true
    }

    func write(to draft: inout NodeRecordDraft) {
        typealias Key = NodeRecord.Key
        draft.set(Key.ip, bytes: endpointV4?.ip.bytes)
        draft.set(Key.ip6, bytes: endpointV6?.ip.bytes)
        let port = endpoint?.port ?? udpPort
        let portV6 = endpointV6?.port ?? port
        draft.set(Key.udp, integer: port == 0 ? nil : UInt64(port))
        draft.set(Key.udp6, integer: portV6 == 0 || endpointV6 == nil ? nil : UInt64(portV6))
        let (tcp, tcpV6) = (forwardedV4?.tcpPort ?? tcpPort, forwardedV6?.tcpPort ?? tcpPort)
        draft.set(Key.tcp, integer: tcp == 0 ? nil : UInt64(tcp))
        draft.set(Key.tcp6, integer: tcpV6 == 0 || endpointV6 == nil ? nil : UInt64(tcpV6))
    }
}
