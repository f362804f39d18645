package import DevP2P
import Logging
import NIOCore
import NodeRecord
package import Primitives
import SansIO

/// The outcome of an RLPx probe that has received the peer's Hello.
package struct ProbeResult<Status: Sendable>: Sendable {
    package let endpoint: Endpoint
    package let publicKey: PublicKey
    package let hello: PeerHello
    /// The peer's first subprotocol message; nil if none arrived, or it was invalid.
    package var status: Status?
    /// Why the connection ended before that message.
    package var ended: CloseCause?
    /// The durations of the completed steps: TCP connect, RLPx handshake, Hello and the first message.
    package var latencies: [Duration]
}

/// Dials one node, exchanges Hello and the first subprotocol message, and disconnects.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `loop`.
package final class PeerProbe<Status: Sendable>: ConnectionOwner, @unchecked Sendable {
    /// Decodes the peer's first message, and returns it with the response to send. Returns nil if it is invalid.
    package typealias Handshake =
        @Sendable (_ capability: Int, _ id: UInt8, _ payload: [UInt8]) -> (Status, response: OutboundMessage)?

    private typealias Outcome = Result<ProbeResult<Status>, ProbeError>

    private let contact: NodeContact
    private let loop: any EventLoop
    private let setup: ConnectionSetup
    private let handshake: Handshake

    private var continuation: CheckedContinuation<Outcome, Never>?
    private var report: ProbeResult<Status>?
    private var latencies: [Duration] = []
    private var stepBegan: Instant
    private var timeoutTask: Scheduled<Void>?

    init(_ contact: NodeContact, setup: ConnectionSetup, on loop: any EventLoop, handshake: @escaping Handshake) {
        self.contact = contact
        self.setup = setup
        self.loop = loop
        self.handshake = handshake
        stepBegan = setup.clock.now
    }

    func run(timeout: Duration) async throws(ProbeError) -> ProbeResult<Status> {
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
            case .ready(let hello): ready(hello)
            case .message(let capability, let id, let payload):
                received(capability: capability, id: id, payload, connection)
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
            endpoint: contact.tcpEndpoint, publicKey: contact.publicKey, hello: hello, latencies: latencies)
    }

    private func received(capability: Int, id: UInt8, _ payload: [UInt8], _ connection: ConnectionHandler) {
        guard continuation != nil, var report else { return }
        if let (status, response) = handshake(capability, id, payload) {
            endStep()
            report.status = status
            report.latencies = latencies
            connection.send([response])
        }
        // The result first, because `disconnect` ends the connection at once.
        finish(.success(report))
        connection.disconnect(report.status == nil ? .subprotocolError : .requested)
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
