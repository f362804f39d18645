import Logging
import StarlingDevP2P

/// The message for an event. Its text is created only if it is written.
struct LogLine {
    let level: Logger.Level
    /// The key that groups lines under one rate limit; nil for lines without a limit.
    let cause: String?
    let peer: Peer?
    /// Whether only validators can trigger the line. Such lines have a separate rate in `LogRateLimiter`.
    let isOfChain: Bool
    let subject: LogSubject
    let text: () -> String

    /// Creates a rate-limited line, for events that other nodes can trigger.
    static func limited(
        _ level: Logger.Level, _ cause: String, of peer: Peer? = nil, about subject: LogSubject = .none,
        isOfChain: Bool = false, _ text: @autoclosure @escaping () -> String
    ) -> LogLine {
        let subject = peer.map(LogSubject.peer) ?? subject
        return LogLine(
            level: level, cause: cause, peer: peer, isOfChain: isOfChain, subject: subject, text: text)
    }

    static func unlimited(
        _ level: Logger.Level, about subject: LogSubject = .none, _ text: @autoclosure @escaping () -> String
    ) -> LogLine {
        LogLine(level: level, cause: nil, peer: nil, isOfChain: false, subject: subject, text: text)
    }
}
