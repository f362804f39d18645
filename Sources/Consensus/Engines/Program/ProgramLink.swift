/// A synchronous connection to a consensus plugin, for simulations, where virtual time stops during each call.
package protocol ProgramLink: Sendable {
    /// Sends an event to the plugin, and returns its response. Each is one line, without the newline.
    func answer(to event: [UInt8]) throws(ProgramFault) -> [UInt8]

    /// Closes the connection, if there is one. The next event begins a new session.
    func close()
}

/// The calls through which a real node connects its consensus plugin to `ProgramConsensus`. They are `ConsensusCall`
/// methods, so they are recorded and replayed. JSON-RPC doesn't expose them.
package enum ProgramMethod: String, Sendable {
    /// A plugin has connected, which begins a new session.
    case attach = "program/attach"
    /// Replies with the next event as soon as there is one. If the session has ended, it fails with the reason.
    case event = "program/event"
    /// The argument is the plugin's response to the last event.
    case answer = "program/answer"
    /// The connection has ended.
    case detach = "program/detach"
}

/// An error of a consensus plugin or of one of its requests, phrased as a clause for a longer message.
package struct ProgramFault: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// The signer of a message, or of a statement that it quotes as evidence (`ProgramStatement`), isn't a known
    /// validator. If the validator set can change, the message is postponed instead of rejected.
    static let unknownSigner: Self = .init("a message or quote isn't signed by a validator")

    /// The final `error` event for the plugin, as a line without the newline.
    package var lastLine: [UInt8] { ProgramEvent.lastLine(description) }
}

/// The limits of the exchange with a consensus plugin.
package enum ProgramLimits {
    /// The timeout for a response.
    package static let patience = Duration.seconds(5)
    /// The maximum size of a response in bytes.
    package static let maxLineBytes = 4 << 20
}
