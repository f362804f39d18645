import Logging
import Synchronization

/// Logs the problems with messages that no caller gets as an error. Peers can cause them, so their number is bounded.
final class MessageLogger: Sendable {
    private struct State {
        var mismatched: Set<String> = []
        var unread: Set<String> = []
        var failures: TokenBucket = .init(burst: 10, perSecond: 1, now: Instant(nanoseconds: 0))
        var suppressed: Int = 0
    }

    private static let maxUnreadNames: Int = 64

    private let logger: Logger
    private let start: ContinuousClock.Instant = .now
    private let state: Mutex<State> = Mutex(State())

    init(_ logger: Logger) { self.logger = logger }

    /// Decodes a value, and warns once per type if a property seems to have another name at the sender.
    func decode<Value: Decodable>(_ value: EncodedValue, as type: Value.Type = Value.self) throws(MessageError) -> Value
    {
        var mismatch: KeyMismatch?
        defer { warn(of: mismatch, in: String(reflecting: type)) }
        return try value.decode(as: type, mismatch: &mismatch)
    }

    func unread(_ name: String) {
        guard state.withLock({ $0.unread.count < Self.maxUnreadNames && $0.unread.insert(name).inserted }) else {
            return
        }
        logger.warning(
            "\(name.visible) messages arrive but are never read; call messages(of:), or check the type's messageName. A handler needs request, not send"
        )
    }

    func delivering(within time: Duration) {
        logger.notice("waiting for slow peers to receive the last messages, for up to \(time.components.seconds) s")
    }

    func undelivered() {
        logger.warning(
            "a peer didn't confirm the last messages, and may lack them: it has left or is unreachable, or drainTimeout is too short"
        )
    }

    func handled(_ name: MessageName, for peer: Peer, _ result: HandlerResult) {
        warn(of: result.mismatch, in: name.text)
        guard let failure = result.failure else { return }
        let now = Instant(nanoseconds: 0) + (.now - start)
        let suppressed: Int? = state.withLock { state in
            if state.failures.take(now: now) { return exchange(&state.suppressed, with: 0) }
            state.suppressed += 1
            return nil
        }
        guard let suppressed else { return }
        logger.error(
            "the handler of \(name.text) failed: \(failure.visible)",
            metadata: ["peer": "\(peer.id.short)", "suppressed": "\(suppressed)"])
    }

    private func warn(of mismatch: KeyMismatch?, in type: @autoclosure () -> String) {
        guard let mismatch, state.withLock({ $0.mismatched.insert(type()).inserted }) else { return }
        logger.warning(
            "a received \(type()) \(mismatch); if they are one property, give it the same name in CodingKeys")
    }
}
