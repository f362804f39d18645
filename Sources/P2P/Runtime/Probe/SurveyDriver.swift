import Logging
import NIOCore
import NIOPosix
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// Runs a `NodeSurvey` with a socket and the system's clock.
///
/// It is `@unchecked Sendable`: its mutable state is confined to `loop`.
final class SurveyDriver: @unchecked Sendable {
    private var survey: NodeSurvey
    private let socket: DatagramSocket
    private let loop: any EventLoop
    private let clock: NodeClock
    private var timer: Scheduled<Void>?
    private var timeoutTask: Scheduled<Void>?
    private var steps: AsyncStream<CrawlStep>.Continuation?
    /// The number of nodes left to visit at the timeout.
    private var abandoned = 0
    /// The node that `ping` visits.
    private var target: NodeContact?
    /// The key that has responded at the target's endpoint, if it isn't the target's.
    private var otherKey: PublicKey?

    private init(_ survey: NodeSurvey, _ socket: DatagramSocket, on loop: any EventLoop, _ clock: NodeClock) {
        self.survey = survey
        self.socket = socket
        self.loop = loop
        self.clock = clock
    }

    /// Creates a survey on an ephemeral port.
    ///
    /// - Parameter addresses: the initial nodes' addresses. The socket is dual-stack unless all are IPv4.
    static func open(
        _ version: DiscoveryVersion, _ identity: PrivateKey, reaching addresses: [IPAddress], isCrawling: Bool = false,
        logger: Logger
    ) async throws(ProbeError) -> SurveyDriver {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let isV4 = addresses.allSatisfy(\.isV4)
        let clock = NodeClock()
        do throws(BindError) {
            let socket = try await DatagramSocket.bind(host: isV4 ? "0.0.0.0" : "::", port: 0, on: loop, logger: logger)
            let survey = try? NodeSurvey(
                key: identity, version: version, udpPort: socket.port, reachable: isV4 ? .v4 : .all,
                isCrawling: isCrawling, random: .system(), now: clock.now)
            guard let survey else { preconditionFailure("a record without entries is small enough") }
            return SurveyDriver(survey, socket, on: loop, clock)
        } catch {
            throw .socket(error)
        }
    }

    /// Visits one node, and ignores other nodes, which may learn of the probe from it.
    func ping(_ contact: NodeContact, within duration: Duration) async throws(ProbeError) -> DiscoveryReport {
        loop.execute { self.target = contact }
        for await step in steps(within: duration, { $0.visit(contact, now: $1) }) {
            if let report = step.report { return report }
        }
        guard let key = try? await loop.submit({ self.otherKey }).get() else { throw .noAnswer(contact.udpEndpoint) }
        let actual = NodeContact(publicKey: key, ip: contact.ip, udpPort: contact.udpPort, tcpPort: contact.tcpPort)
        throw .unreachable(contact.udpEndpoint, reason: "public key mismatch: the node there is \(actual.enode)")
    }

    /// Returns whether the survey gets a datagram. Ends a `ping` whose target signs with another key.
    private func admit(_ datagram: ArraySlice<UInt8>, from source: Endpoint) -> Bool {
        guard let target else { return true }
        let envelope = try? EnvelopeV4(datagram: datagram)
        guard source == target.udpEndpoint else {
            // A NAT may change a response's port. The survey matches it to its request by hash.
            switch envelope?.packet {
            case .pong?, .enrResponse?: return true
            case .ping?, .findNode?, .neighbors?, .enrRequest?, nil: return false
            }
        }
        guard let key = envelope?.sender, key != target.publicKey else { return true }
        otherKey = key
        close()
        return false
    }

    /// Begins the survey. The stream has a step for each visit, and ends with the survey, or after `duration`.
    func steps(
        within duration: Duration, _ begin: @escaping @Sendable (inout NodeSurvey, Instant) -> Void
    ) -> AsyncStream<CrawlStep> {
        let (stream, continuation) = AsyncStream.makeStream(of: CrawlStep.self, bufferingPolicy: .unbounded)
        continuation.onTermination = { _ in self.loop.execute { self.close() } }
        loop.execute {
            self.steps = continuation
            self.timeoutTask = self.loop.scheduleTask(in: TimeAmount(duration)) {
                self.abandoned = self.survey.openCount
                self.survey.stop()
                self.drainEffects()
                self.close()
            }
            self.socket.open { datagrams in
                for datagram in datagrams where self.admit(datagram.bytes[...], from: datagram.from) {
                    self.survey.receive(datagram.bytes[...], from: datagram.from, now: self.clock.now)
                }
                self.drainEffects()
            }
            begin(&self.survey, self.clock.now)
            self.drainEffects()
        }
        return stream
    }

    private func drainEffects() {
        guard steps != nil else { return }
        for effect in survey.takeEffects() {
            switch effect {
            case .send(let datagram, let endpoint): socket.send(datagram, to: endpoint)
            case .visited(let visit):
                steps?.yield(CrawlStep(report: DiscoveryReport(visit), open: survey.openCount + abandoned))
            case .notFound: return close()
            }
        }
        guard let deadline = survey.deadline else { return close() }
        timer?.cancel()
        timer = loop.scheduleTask(in: TimeAmount(max(.zero, deadline - clock.now))) {
            self.survey.deadlineReached(now: self.clock.now)
            self.drainEffects()
        }
    }

    private func close() {
        guard let steps else { return }
        self.steps = nil
        timer?.cancel()
        timeoutTask?.cancel()
        steps.finish()
        socket.close().whenComplete { _ in }
    }
}
