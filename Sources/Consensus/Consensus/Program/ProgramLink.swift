/// A consensus program whose answers the driver waits for: for runs in virtual time, where nothing else happens meanwhile.
package protocol ProgramLink: Sendable {
    /// Gives an event to the program, and returns its answer. Both are lines without their end.
    func answer(to event: [UInt8]) throws(ProgramFault) -> [UInt8]

    /// Ends the connection, if there is one. The next event begins another life.
    func close()
}

/// How a node with sockets reaches the driver of its consensus program. These are the methods of `ConsensusCall`s, so they
/// are recorded and replayed; JSON-RPC doesn't offer them.
package enum ProgramMethod: String, Sendable {
    /// A program has connected: a new life begins.
    case attach = "program/attach"
    /// Replies with the next event as soon as there is one. Fails when the life has ended, with the reason.
    case event = "program/event"
    /// The argument is the program's answer to the last event.
    case answer = "program/answer"
    /// The connection has ended.
    case detach = "program/detach"
}

/// What is wrong with a consensus program, or with one of its requests, as a clause.
package struct ProgramFault: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    static let unknownSigner: Self = .init("a message or quote isn't signed by a validator")

    /// The last line to the program, without its end.
    package var lastLine: [UInt8] { ProgramEvent.lastLine(description) }
}

/// The limits of the exchange with a consensus program.
package enum ProgramLimits {
    /// The time for an answer.
    package static let patience = Duration.seconds(5)
    /// The maximum size of an answer in bytes.
    package static let maxLineBytes = 4 << 20
}
