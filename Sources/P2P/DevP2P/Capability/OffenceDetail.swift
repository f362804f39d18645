/// The details of an offence: the protocol, the message, and the rule that was violated.
///
/// The public enum cases that report offences can't gain a field without breaking the API. So the details are attached
/// to the `Peer` (`Peer.violating`), and then stored beside the `HostEffect` in `HostContext.violations`.
@usableFromInline
package struct OffenceDetail: Sendable, Hashable {
    package let connection: ConnectionID
    package var capability: CapabilityName?
    package var message: String?
    package var rule: String?

    package init(
        _ connection: ConnectionID, capability: CapabilityName? = nil, message: String? = nil, rule: String? = nil
    ) {
        self.connection = connection
        self.capability = capability
        self.message = message
        self.rule = rule
    }

    /// Returns nil unless the connection ended with a violation of the base protocol.
    package init?(_ connection: ConnectionID, _ cause: CloseCause) {
        guard case .protocolError(let error) = cause else { return nil }
        self.init(connection, capability: CapabilityName("p2p", version: 5), rule: "\(error)")
    }

    /// For example `eth/70 Status: Status must be sent first, and only once`.
    package var text: String {
        let place = [capability?.description, message].compactMap(\.self).joined(separator: " ")
        return [place, rule ?? ""].filter { !$0.isEmpty }.joined(separator: ": ")
    }
}

extension Peer {
    /// Returns a copy of the peer that carries the details of an offence, to pass to `report`. A peer that already
    /// carries details is returned unchanged.
    ///
    /// - Parameters:
    ///   - rule: by default, the definition of the offence.
    ///   - message: by default, the message that the capability is handling.
    ///   - protocolName: by default, that of the reporting capability.
    package func violating(_ rule: String? = nil, in message: String? = nil, of protocolName: String? = nil) -> Peer {
        guard traits.violation == nil else { return self }
        return with(
            OffenceDetail(
                connection, capability: shared.first { $0.name == protocolName }, message: message, rule: rule))
    }

    package func with(_ detail: OffenceDetail) -> Peer {
        var peer = self
        peer.traits.violation = detail
        return peer
    }
}

extension HostContext {
    /// Appends an offence with its details.
    package mutating func report(_ offence: Offence, by peer: Peer, of protocolName: String) {
        var detail = peer.traits.violation ?? OffenceDetail(peer.connection)
        detail.capability = detail.capability ?? peer.shared.first { $0.name == protocolName }
        if violations?.append(detail) == nil { violations = [detail] }
        effects.append(.offence(peer.connection, offence))
    }

    @usableFromInline
    mutating func report(_ error: WireError, in id: UInt8, by peer: Peer, of protocolName: String) {
        report(error.offence, by: peer.violating("\(error)", in: "message \(id)"), of: protocolName)
    }

    /// Sets the message name in those of the connection's violations that were reported without one.
    @usableFromInline
    mutating func attributeViolations(to message: some VersionedMessage, from connection: ConnectionID) {
        let mirror = Mirror(reflecting: message)
        let label = mirror.displayStyle == .enum ? mirror.children.first?.label : nil
        let name = label.map { $0.prefix(1).uppercased() + $0.dropFirst() } ?? "message \(message.id)"
        for (index, detail) in (violations ?? []).enumerated()
        where detail.message == nil && detail.connection == connection {
            violations?[index].message = name
        }
    }
}
