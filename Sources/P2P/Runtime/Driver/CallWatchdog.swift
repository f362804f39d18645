import Logging
import StarlingDevP2P
import StarlingSansIO
import Synchronization

/// Warns when a capability's handler holds the home loop. It watches from another thread, so it also reports a handler that never
/// returns.
final class CallWatchdog: Sendable {
    /// The number of the running call, which is 0 between calls, and the capability whose host runs it.
    private let call: Atomic<UInt64> = .init(0)
    private let lastCall: Atomic<UInt64> = .init(0)
    private let capability: Mutex<CapabilityName?> = .init(nil)

    /// Called on the home loop before each call to a host, and with nil after it.
    func calling(_ name: CapabilityName?) {
        guard let name else { return call.store(0, ordering: .relaxed) }
        capability.withLock { $0 = name }
        call.store(lastCall.add(1, ordering: .relaxed).newValue, ordering: .relaxed)
    }

    /// Watches until the task is cancelled. A call is reported once, when it was running at three consecutive checks.
    func run(logger: Logger, interval: Duration = .seconds(1)) async {
        var seen: UInt64 = 0
        var count = 0
        while (try? await Task.sleep(for: interval)) != nil {
            let running = call.load(ordering: .relaxed)
            count = exchange(&seen, with: running) == running ? count + 1 : 1
            guard running != 0, count == 3, let name = capability.withLock({ $0 }) else { continue }
            let text =
                "a handler of \(name) has blocked the node's event loop for over \(Int(2 * interval.inSeconds)) s, so no peer "
                + "is served. Move slow or blocking work into a job (node.run)"
            logger.warning("\(text)")
        }
    }
}
