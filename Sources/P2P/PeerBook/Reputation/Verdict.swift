package import DevP2P

/// What to do with a connection after an offence.
package enum Verdict: Hashable, Sendable {
    /// The peer isn't charged, so the offence must not be reported anywhere. If the connection must end, an effect says so.
    case excused
    case keep
    case disconnect(DisconnectReason)
}
