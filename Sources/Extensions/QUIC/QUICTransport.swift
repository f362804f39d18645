import CQUIC
public import NIOCore
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingNodeRecord
package import StarlingPrimitives
public import StarlingRuntime
import Synchronization

/// QUIC as in go-ethereum's draft (pull request 35535), and WebTransport for browsers, on one UDP port. Experimental.
///
/// It loads libngtcp2 1.11 or newer and GnuTLS at run time. Check `unavailability` before adding it to a node.
public final class QUICTransport: Transport {
    /// Why QUIC can't be used on this system, with the remedy; nil if the libraries are loaded.
    public static var unavailability: String? { loadFailure }

    private static let loadFailure: String? = quic_load().map { String(cString: $0) }

    public let name: String = "quic"

    private let requestedPort: UInt16
    private let acceptsBrowsers: Bool
    private let limits: QUICLimits
    private let secret: Hash32
    private let systemTime: @Sendable () -> Int64
    private let status: SharedStatus = SharedStatus()
    private let endpoint: Mutex<QUICEndpoint?> = Mutex(nil)

    /// Creates a transport, which binds its port when the node starts.
    ///
    /// - Parameters:
    ///   - port: the UDP port, which must differ from that of discovery; 0 for an ephemeral one.
    ///   - acceptsBrowsers: whether to accept WebTransport sessions too. The certificates are random.
    public convenience init(port: UInt16, acceptsBrowsers: Bool = false) {
        self.init(port: port, acceptsBrowsers: acceptsBrowsers, secret: nil)
    }

    /// Creates a transport whose certificates and stateless reset key are derived from the node key.
    ///
    /// After a restart, the node's earlier record is still valid, and its peers learn with their next packet that their
    /// connections are gone, instead of waiting for a timeout.
    public convenience init(port: UInt16, acceptsBrowsers: Bool = false, nodeKey: PrivateKey) {
        self.init(port: port, acceptsBrowsers: acceptsBrowsers, secret: Self.secret(of: nodeKey))
    }

    /// - Parameters:
    ///   - secret: the source of certificates and stateless resets; nil for a random one.
    ///   - systemTime: the clock that rotates certificates, in nanoseconds since 1970; nil for the system's.
    package init(
        port: UInt16, acceptsBrowsers: Bool, secret: Hash32?, limits: QUICLimits = QUICLimits(),
        systemTime: (@Sendable () -> Int64)? = nil
    ) {
        self.systemTime = systemTime ?? { NodeClock.systemTime() }
        requestedPort = port
        self.acceptsBrowsers = acceptsBrowsers
        self.limits = limits
        self.secret = secret ?? Hash32 { for index in $0.indices { $0[index] = .random(in: .min ... .max) } }
    }

    /// Returns the node record entries for dialing a node that hasn't started yet, as RLP values by key. They cover its
    /// current and its next certificate.
    package static func recordEntries(port: UInt16, nodeKey: PrivateKey) throws(QUICError) -> [String: [UInt8]?] {
        if let reason = unavailability { throw .unavailable(reason) }
        let schedule: CertificateSchedule = CertificateSchedule(secret: secret(of: nodeKey), limits: QUICLimits())
        let epoch: Int64 = schedule.announcedEpochs(at: NodeClock.systemTime()).lowerBound
        let hashes: [Hash32] = try [epoch, epoch + 1].map(schedule.certificate).map(\.hash)
        return RecordEntries(port: port, certificateHashes: hashes).encoded
    }

    private static func secret(of nodeKey: PrivateKey) -> Hash32 {
        HMACSHA256.authenticate(key: nodeKey.bytes, Array("QUIC".utf8))
    }

    /// The bound port; 0 before `start`.
    package var port: UInt16 { status.update { $0.port } }

    /// The SHA-256 hashes of the current certificate and, shortly before a rotation, of the next one.
    package var certificateHashes: [Hash32] { status.update { $0.certificateHashes } }

    package var statistics: QUICStatistics { status.update { $0.statistics } }

    public var namedMetrics: [NamedMetric] { statistics.namedMetrics }

    public func start(_ context: TransportContext) async throws {
        if let reason = Self.unavailability { throw QUICError.unavailable(reason) }
        let local: Endpoint = Endpoint(ip: context.bindAddress, port: requestedPort)
        let socket: QUICSocket = try await QUICSocket.bind(
            local, resetKey: secret.derived("reset"), on: context.eventLoop)
        let started: EventLoopFuture<QUICEndpoint> = context.eventLoop.submit { [self] in
            let endpoint: QUICEndpoint = try QUICEndpoint(
                socket, context: context, acceptsBrowsers: acceptsBrowsers, limits: limits, status: status,
                secret: secret, systemTime: systemTime)
            try endpoint.start()
            return endpoint
        }
        do {
            let running: QUICEndpoint = try await started.get()
            endpoint.withLock { $0 = running }
        } catch {
            try? await socket.close().get()
            throw error
        }
    }

    public func dial(_ contact: NodeContact) -> EventLoopFuture<TransportStream>? {
        guard let entries = contact.record.flatMap(RecordEntries.init) else { return nil }
        let remote: Endpoint = Endpoint(ip: contact.ip, port: entries.port)
        guard let running = endpoint.withLock({ $0 }), running.socket.path(to: remote) != nil else { return nil }
        let loop: any EventLoop = running.context.eventLoop
        return loop.flatSubmit {
            running.dial(remote, certificateHashes: entries.certificateHashes)
                ?? loop.makeFailedFuture(QUICError.stopped)
        }
    }

    public func stop() async {
        guard let running = endpoint.withLock({ $0.take() }) else { return }
        try? await running.context.eventLoop.flatSubmit { running.stop() }.get()
    }
}
