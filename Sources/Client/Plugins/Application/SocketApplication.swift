public import StarlingApplications
public import StarlingPrimitives
import Synchronization

/// An application that is implemented by an external plugin (docs/guides/applications.md; Examples/application-program).
///
/// Each call opens its own connection, so the plugin may restart at any time. If the plugin exits, times out or violates the protocol,
/// the call fails with `unavailable`.
public final class SocketApplication: Application {
    /// The timeout for a transaction of an imported block.
    private static let timeout = Duration.seconds(10)
    /// The timeout for a check, a query, or a transaction of a block that this node builds.
    fileprivate static let shortTimeout = Duration.seconds(2)

    public let name: String
    private let transport: PluginTransport<PluginFrameCodec>
    /// The pool and the block builder back off independently, so that a timeout in one doesn't stall the other.
    private let checkBackoff = Backoff()
    fileprivate let buildBackoff = Backoff()

    /// - Parameter path: The Unix socket that the plugin listens on.
    public init(name: String, path: String) {
        self.name = name
        transport = PluginTransport(path: path, maxFrameBytes: ApplicationExchange.maxFrameBytes)
    }

    /// Checks that the plugin serves this application.
    ///
    /// - Throws: The reason why it doesn't, or why the connection failed.
    public func probe() throws(ApplicationError) {
        var exchange = ApplicationExchange(name: name, transport: transport, timeout: Self.timeout)
        try exchange.hello()
    }

    public func check(
        _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) {
        _ = try call(.check, payload, from: sender, &state, timeout: Self.shortTimeout, backoff: checkBackoff)
    }

    public func execute(
        _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) {
        _ = try call(.execute, payload, from: sender, &state, timeout: Self.timeout)
    }

    public func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        try call(.query, request, from: .zero, &state, timeout: Self.shortTimeout)
    }

    fileprivate func call(
        _ request: ApplicationExchange.Request, _ payload: [UInt8], from sender: Address,
        _ state: inout ApplicationState, timeout: Duration, backoff: Backoff? = nil
    ) throws(ApplicationError) -> [UInt8] {
        guard backoff?.isActive != true else {
            throw .unavailable("the plugin at \(transport.path) timed out a moment ago")
        }
        var exchange = ApplicationExchange(name: name, transport: transport, timeout: timeout)
        defer { if exchange.hasTimedOut { backoff?.begin() } }
        return try exchange.run(request, payload, from: sender, on: &state)
    }
}

extension SocketApplication: RemoteApplication {
    package func forNewBlock(within time: Duration) -> any Application { NewBlockApplication(self, time: time) }
}

/// The period after a timeout during which the plugin isn't called.
private final class Backoff: Sendable {
    private static let length = Duration.seconds(5)

    private let end = Mutex<ContinuousClock.Instant?>(nil)

    var isActive: Bool { end.withLock { $0.map { $0 > .now } ?? false } }

    func begin() { end.withLock { $0 = .now + Self.length } }
}

/// An application plugin while one block is built. After its first failure, its remaining transactions are postponed.
private final class NewBlockApplication: Application {
    private let plugin: SocketApplication
    private let time: Duration
    /// The total execution time of its transactions; nil after a failure.
    private let spent = Mutex<Duration?>(.zero)

    init(_ plugin: SocketApplication, time: Duration) {
        self.plugin = plugin
        self.time = time
    }

    var name: String { plugin.name }

    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        guard let before = spent.withLock({ $0 }), before < time else {
            throw ApplicationError(.postponed, "its plugin has used up its time for this block")
        }
        let start = ContinuousClock.now
        var hasResponded = true
        defer { spent.withLock { $0 = hasResponded ? before + start.duration(to: .now) : nil } }
        do throws(ApplicationError) {
            let timeout = min(time, SocketApplication.shortTimeout)
            _ = try plugin.call(.execute, payload, from: sender, &state, timeout: timeout, backoff: plugin.buildBackoff)
        } catch {
            hasResponded = error.kind != .unavailable
            throw error
        }
    }

    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try plugin.check(payload, from: sender, on: &state)
    }

    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        try plugin.query(request, on: &state)
    }
}
