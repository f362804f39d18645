import Dispatch
import StarlingLibC
import Synchronization

/// Catches SIGINT (Ctrl-C) and SIGTERM for a graceful shutdown. A second signal terminates the process immediately.
public final class SignalTrap: @unchecked Sendable {
    // `lock` protects the mutable state, except for the sources, which are created once and never released.
    private let lock = Mutex<Void>(())
    private var isShutdownRequested = false
    private var signals = 0
    private var waiting: [UInt64: AsyncStream<Void>.Continuation] = [:]
    private var sources: [any DispatchSourceSignal] = []

    private static let trapped = Mutex<Set<Int32>>([])

    /// Catches the signals from now on.
    public convenience init() { self.init(alsoWhenStandardInputCloses: false) }

    /// - Parameter alsoAtHangUp: whether to catch SIGHUP, sent when the terminal is closed, unless it is ignored
    ///   (nohup).
    package init(alsoWhenStandardInputCloses: Bool = false, alsoAtHangUp: Bool = false) {
        for number in [SIGINT, SIGTERM] + (alsoAtHangUp && !Self.isIgnored(SIGHUP) ? [SIGHUP] : []) {
            // Dispatch installs its own handler only once, so ignoring the signal again would disable every trap.
            Self.trapped.withLock { if $0.insert(number).inserted { signal(number, SIG_IGN) } }
            let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
            // The handler keeps the trap alive. Otherwise the signal would stay ignored after the trap is released.
            source.setEventHandler { self.handleSignal() }
            source.resume()
            sources.append(source)
        }
        guard alsoWhenStandardInputCloses else { return }
        DispatchQueue(label: "starling.stdin").async { [weak self] in
            var buffer = [UInt8](repeating: 0, count: 256)
            var count = 0
            repeat { count = read(STDIN_FILENO, &buffer, 256) } while count > 0 || count < 0 && errno == EINTR
            self?.requestShutdown()
        }
    }

    package static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        guard sigaction(number, nil, &action) == 0 else { return false }
        // SIG_IGN is the address 1; it can't be compared as a function.
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self) == 1
    }

    /// Whether shutdown was requested.
    public var wasCaught: Bool { lock.withLock { _ in isShutdownRequested } }

    /// Waits until shutdown is requested or the task is cancelled. `wasCaught` tells the two apart.
    public func wait() async {
        let (shutdown, waiter) = AsyncStream.makeStream(of: Void.self)
        let id = UInt64.random(in: .min ... .max)
        lock.withLock { _ in if isShutdownRequested { waiter.finish() } else { waiting[id] = waiter } }
        for await _ in shutdown {}
        lock.withLock { _ in waiting[id] = nil }
    }

    /// Requests a graceful shutdown, as the first signal does.
    package func requestShutdown() {
        let waiters = lock.withLock { _ in
            isShutdownRequested = true
            return waiting
        }
        for waiter in waiters.values { waiter.finish() }
    }

    private func handleSignal() {
        let isFirst: Bool = lock.withLock { _ in
            signals += 1
            return signals == 1
        }
        // `exit` would destroy global objects that running threads still use.
        guard isFirst else { _exit(130) }
        requestShutdown()
    }
}
