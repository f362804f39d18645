import Logging
import StarlingDevP2P
import StarlingNodeCore
import StarlingSansIO

/// Logs the mistakes of capabilities' authors that the node can see: oversized messages, and handlers that block.
struct CapabilityWarnings {
    private let logger: Logger
    private var watch: Task<Void, Never>?
    /// When each capability's next oversized message is logged.
    private var nextWarning: [CapabilityName: Instant] = [:]

    init(logger: Logger) { self.logger = logger }

    mutating func start(_ watchdog: CallWatchdog) { watch = Task { [logger] in await watchdog.run(logger: logger) } }

    func stop() { watch?.cancel() }

    mutating func log(_ refused: OversizedMessage, now: Instant) {
        guard nextWarning[refused.capability] ?? now <= now else { return }
        nextWarning[refused.capability] = now + .seconds(10)
        logger.warning("\(refused)")
    }
}
