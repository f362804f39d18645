import StarlingPrimitives
import Synchronization

/// The values that the event loop publishes to other threads.
final class SharedStatus: Sendable {
    struct Values {
        var port: UInt16 = 0
        var certificateHashes: [Hash32] = []
        var statistics: QUICStatistics = QUICStatistics()
    }

    private let values: Mutex<Values> = Mutex(Values())

    func update<Result: Sendable>(_ body: (inout Values) -> Result) -> Result { values.withLock { body(&$0) } }
}
