import NIOCore
package import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeRecord
package import StarlingPrimitives
import StarlingSansIO

/// The outcome of an RLPx probe that has received the peer's Hello.
package struct ProbeResult<Session: ProbeSession>: Sendable {
    package let endpoint: Endpoint
    package let publicKey: PublicKey
    package let hello: PeerHello
    package var session: Session
    /// Why the connection ended before the session did.
    package var ended: CloseCause?
    /// The durations of the completed steps: TCP connect, RLPx handshake, Hello and the session.
    package var latencies: [Duration]
}

/// Dials one node, exchanges Hello, runs a session, and disconnects.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `loop`.
package final class PeerProbe<Session: ProbeSession>: ConnectionOwner, @unchecked Sendable {
    private typealias Outcome = Result<ProbeResult<Session>, ProbeError>

    private let contact: NodeContact
    private let loop: any EventLoop
    private let setup: ConnectionSetup
    /// The session before its first message; `report` has its current state.
    private let session: Session

    private var continuation: CheckedContinuation<Outcome, Never>?
    private var report: ProbeResult<Session>?
    private var latencies: [Duration] = []
    private var stepBegan: Instant
    private var timeoutTask: Scheduled<Void>?

    init(_ contact: NodeContact, setup: ConnectionSetup, on loop: any EventLoop, session: Session) {
        self.contact = contact
        self.setup = setup
        self.loop = loop
        self.session = session
        stepBegan = setup.clock.now
    }

    func run(timeout: Duration) async throws(ProbeError) -> ProbeResult<Session> {
        let result: Outcome = await withCheckedContinuation { continuation in
            loop.execute { self.begin(continuation, timeout: timeout) }
        }
        return try result.get()
    }

    private func begin(_ continuation: CheckedContinuation<Outcome, Never>, timeout: Duration) {
        self.continuation = continuation
        let handler = ConnectionHandler(
            id: ConnectionID(rawValue: 0), role: .initiator(to: contact.publicKey), on: loop, setup: setup, owner: self)
        timeoutTask = loop.scheduleTask(in: TimeAmount(timeout)) {
            // A Hello without a further message is a result too.
            self.finish(self.report.map { .success($0) } ?? .failure(.noAnswer(self.contact.tcpEndpoint)))
            handler.disconnect(.requested)
            handler.abort()
        }
        stepBegan = setup.clock.now
        Dialer.dial(contact.tcpEndpoint, for: handler)
    }

    // MARK: From the connection

    func connectionOpened(_ connection: ConnectionHandler) { endStep() }

    func connection(_ connection: ConnectionHandler, received events: [ConnectionEvent], weight: Int) {
        for event in events {
            switch event {
            case .identified: endStep()
            case .ready(let hello):
                ready(hello)
                advance(connection) { session in
                    session.opened(with: peer(hello), shared: hello.shared)
                    return []
                }
            case .message(let capability, let id, let payload):
                advance(connection) { $0.received(capability: capability, id: id, payload) }
            case .closed(let cause): closed(cause, connection)
            }
        }
        connection.acknowledge(weight)
    }

    func connectionClosed(_ connection: ConnectionHandler) {
        let reason = connection.failure.map { Dialer.reason($0) } ?? "the connection was closed"
        finish(.failure(.unreachable(contact.tcpEndpoint, reason: reason)))
    }

    private func ready(_ hello: PeerHello) {
        endStep()
        report = ProbeResult(
            endpoint: contact.tcpEndpoint, publicKey: contact.publicKey, hello: hello, session: session,
            latencies: latencies)
    }

    private func peer(_ hello: PeerHello) -> Peer {
        Peer(
            connection: ConnectionID(rawValue: 0), id: contact.publicKey.nodeID, publicKey: contact.publicKey,
            isInbound: false, clientID: hello.clientID, endpoint: contact.tcpEndpoint)
    }

    private func advance(_ connection: ConnectionHandler, _ step: (inout Session) -> [OutboundMessage]) {
        guard continuation != nil, var report else { return }
        let messages = step(&report.session)
        self.report = report
        if !messages.isEmpty { connection.send(messages) }
        guard let reason = report.session.ending else { return }
        if reason == .requested {
            endStep()
            report.latencies = latencies
        }
        // The result first, because `disconnect` ends the connection at once.
        finish(.success(report))
        connection.disconnect(reason)
    }

    private func closed(_ cause: CloseCause, _ connection: ConnectionHandler) {
        // The connection also has a Hello if no capability is shared.
        if report == nil, let hello = connection.remoteHello { ready(hello) }
        guard var report else { return finish(.failure(.closed(contact.tcpEndpoint, cause))) }
        report.ended = cause
        finish(.success(report))
    }

    private func endStep() {
        let now = setup.clock.now
        latencies.append(now - stepBegan)
        stepBegan = now
    }

    private func finish(_ result: Outcome) {
        timeoutTask?.cancel()
        continuation?.resume(returning: result)
        continuation = nil
    }
}
