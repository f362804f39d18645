package import DevP2P
package import Reach
package import StarlingAdmission
package import StarlingSockets
package import Topics

/// The typed content of `HostEffect.event`: a host's output for the kernel or the application.
package indirect enum HostEvent: Sendable {
    case reach(ReachCapability.Event)
    case topics(TopicsCapability.Event)
    case topics2(Topics2Capability.Event)
    case pieces(PieceEvent)
    case admission(AdmissionGate.Event)
    case pieceRequest(PieceRequest)
    /// The host has dropped a message without checking it, so it must not count as seen.
    case discard(TopicMessage)
    case socketRequest(SocketEffect)
    /// An event for the application, of a type that only the host knows.
    case application(any Sendable)
}

/// The typed content of `HostCall.commandReceived`: a host's input from the kernel or the application.
package enum HostCommand: Sendable {
    /// Progress on a channel to which the host has subscribed with `HostEvent.pieceRequest`.
    case pieces(PieceEvent)
    case socket(SocketInput)
    case topic(TopicEvent)
    /// A command from the application, of a type that only the host knows.
    case application(any Sendable)
}
