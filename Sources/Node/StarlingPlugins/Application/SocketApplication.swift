public import Applications
public import Primitives
import Synchronization

/// An application that is a program behind a Unix socket (docs/guides/applications.md; Examples/application-program).
///
/// Each call has a connection of its own, so the program may be restarted at any time. One that has ended, hangs or sends nonsense makes
/// that call `unavailable`.
public final class SocketApplication: Application {
    /// The time for a transaction of others' blocks.
    private static let patience = Duration.seconds(10)
    /// The time for a check, a query, or a transaction of a new block.
    fileprivate static let shortPatience = Duration.seconds(2)

    public let name: String
    private let path: String
    /// The pool and the maker of blocks have other work than to wait. Each has a pause of its own, so that neither stops the other.
    private let checks = Pause()
    fileprivate let newBlocks = Pause()

    /// - Parameter path: of the socket that the program listens on.
    public init(name: String, path: String) {
        self.name = name
        self.path = path
    }

    /// Asks the program whether it has this application.
    ///
    /// - Throws: the reason, if it hasn't or isn't there.
    public func probe() throws(ApplicationError) {
        var exchange = ApplicationExchange(name: name, path: path, patience: Self.patience)
        try exchange.greet()
    }

    public func check(
        _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) {
        _ = try ask(.check, payload, from: sender, &state, patience: Self.shortPatience, pause: checks)
    }

    public func execute(
        _ payload: [UInt8], from sender: Address, on state: inout ApplicationState
    ) throws(ApplicationError) {
        _ = try ask(.execute, payload, from: sender, &state, patience: Self.patience)
    }

    public func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        try ask(.query, request, from: .zero, &state, patience: Self.shortPatience)
    }

    fileprivate func ask(
        _ request: ApplicationExchange.Request, _ payload: [UInt8], from sender: Address,
        _ state: inout ApplicationState, patience: Duration, pause: Pause? = nil
    ) throws(ApplicationError) -> [UInt8] {
        guard pause?.isOn != true else { throw .unavailable("the plugin at \(path) timed out a moment ago") }
        var exchange = ApplicationExchange(name: name, path: path, patience: patience)
        defer { if exchange.isLate { pause?.begin() } }
        return try exchange.run(request, payload, from: sender, on: &state)
    }
}

extension SocketApplication: RemoteApplication {
    package func forNewBlock(within time: Duration) -> any Application { NewBlockApplication(self, time: time) }
}

/// The time after a late answer, in which the program isn't asked.
private final class Pause: Sendable {
    private static let length = Duration.seconds(5)

    private let end = Mutex<ContinuousClock.Instant?>(nil)

    var isOn: Bool { end.withLock { $0.map { $0 > .now } ?? false } }

    func begin() { end.withLock { $0 = .now + Self.length } }
}

/// A program while one block is made. After its first failure its other transactions wait, and the block is filled with those of others.
private final class NewBlockApplication: Application {
    private let program: SocketApplication
    private let time: Duration
    /// The time that its transactions have taken; nil after a failure.
    private let spent = Mutex<Duration?>(.zero)

    init(_ program: SocketApplication, time: Duration) {
        self.program = program
        self.time = time
    }

    var name: String { program.name }

    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        guard let before = spent.withLock({ $0 }), before < time else {
            throw ApplicationError(.postponed, "its plugin has used up its time for this block")
        }
        let start = ContinuousClock.now
        var hasAnswered = true
        defer { spent.withLock { $0 = hasAnswered ? before + start.duration(to: .now) : nil } }
        do throws(ApplicationError) {
            let patience = min(time, SocketApplication.shortPatience)
            _ = try program.ask(.execute, payload, from: sender, &state, patience: patience, pause: program.newBlocks)
        } catch {
            hasAnswered = error.kind != .unavailable
            throw error
        }
    }

    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try program.check(payload, from: sender, on: &state)
    }

    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        try program.query(request, on: &state)
    }
}
