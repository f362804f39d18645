package import StarlingDevP2P

/// What to do with a connection after an offence.
package enum Verdict: Hashable, Sendable {
    /// The peer isn't penalized, so the offence must not be reported anywhere. If the connection must close, the book
    /// emits an effect.
    case excused
    case keep
    case disconnect(DisconnectReason)
}
