package import StarlingAdmission
package import StarlingDevP2P
package import StarlingNAT
package import StarlingTopics

/// The typed content of `HostEffect.event`: a host's output for the kernel or the application.
package indirect enum HostEvent: Sendable {
    case reach(ReachCapability.Event)
    case topics2(Topics2Capability.Event)
    case pieces(PieceEvent)
    case admission(AdmissionGate.Event)
    case pieceRequest(PieceRequest)
    /// The host has dropped a message without checking it, so it must not count as seen.
    case discard(TopicMessage)
    case socketRequest(SocketEffect)
    /// An event for the application, of a type that only the host knows.
    case application(any Sendable)

    /// Classifies an event of a registered host, whose type the kernel doesn't know.
    init(_ payload: any Sendable) {
        // Comparing types is much cheaper than a failing cast.
        self = (type(of: payload) == Self.self ? payload as? Self : nil) ?? .application(payload)
    }
}

extension HostEffect<any Sendable> {
    /// A registered host's request to the kernel.
    package static func kernel(_ event: HostEvent) -> Self { .event(event) }
}

/// The kernel's command to a registered host, in `HostCall.commandReceived`.
package enum HostCommand: Sendable {
    /// Progress on a channel to which the host has subscribed with `HostEvent.pieceRequest`.
    case pieces(PieceEvent)
    case socket(SocketInput)
    case topic(TopicEvent)
}
