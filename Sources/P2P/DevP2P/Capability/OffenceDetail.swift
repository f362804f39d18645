/// The details of an offence: the protocol, the message, and the rule that was violated.
package struct OffenceDetail: Sendable, Hashable {
    /// The name of the violated protocol, if it isn't the reporting capability's. `report` resolves it to `capability`.
    fileprivate var protocolName: String?
    package var capability: CapabilityName?
    package var message: String?
    package var rule: String?

    package init() {}

    /// Returns nil unless the connection ended with a violation of the base protocol.
    package init?(_ cause: CloseCause) {
        guard case .protocolError(let error) = cause else { return nil }
        capability = CapabilityName("p2p", version: 5)
        rule = "\(error)"
    }

    /// For example `eth/70 Status: Status must be sent first, and only once`.
    package var text: String {
        let place = [capability?.description, message].compactMap(\.self).joined(separator: " ")
        return [place, rule ?? ""].filter { !$0.isEmpty }.joined(separator: ": ")
    }
}

extension Offence {
    /// Returns the offence with these details. An offence that already has details is returned unchanged.
    ///
    /// - Parameters:
    ///   - rule: by default, the definition of the offence.
    ///   - message: by default, the message that the capability is handling.
    ///   - protocolName: by default, that of the reporting capability.
    package func detailed(_ rule: String? = nil, in message: String? = nil, of protocolName: String? = nil) -> Offence {
        guard detail == nil else { return self }
        var added = OffenceDetail()
        added.protocolName = protocolName
        added.message = message
        added.rule = rule
        return Offence(kind, detail: added)
    }
}

extension HostContext {
    /// Appends an offence, and adds the version of the protocol that the peer speaks to its details.
    package mutating func report(_ offence: Offence, by peer: Peer, of protocolName: String) {
        var detail: OffenceDetail = offence.detail ?? OffenceDetail()
        let named: CapabilityName? = peer.shared.first { $0.name == detail.protocolName }
        detail.capability = named ?? peer.shared.first { $0.name == protocolName }
        hasOffences = true
        effects.append(.offence(peer.connection, Offence(offence.kind, detail: detail)))
    }

    @usableFromInline
    mutating func report(_ error: WireError, in id: UInt8, by peer: Peer, of protocolName: String) {
        report(error.offence.detailed("\(error)", in: "message \(id)"), by: peer, of: protocolName)
    }

    /// Sets the message name in those of the connection's offences that were reported without one.
    @usableFromInline
    mutating func attributeOffences(to message: some VersionedMessage, from connection: ConnectionID) {
        let mirror = Mirror(reflecting: message)
        let label = mirror.displayStyle == .enum ? mirror.children.first?.label : nil
        let name = label.map { $0.prefix(1).uppercased() + $0.dropFirst() } ?? "message \(message.id)"
        for index in effects.indices {
            guard case .offence(connection, let offence) = effects[index], var detail = offence.detail,
                detail.message == nil
            else { continue }
            detail.message = name
            effects[index] = .offence(connection, Offence(offence.kind, detail: detail))
        }
    }
}
