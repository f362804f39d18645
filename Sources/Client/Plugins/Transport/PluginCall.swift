import NIOPosix

/// The cancellation check of a blocking plugin call, stored per thread.
///
/// The calling thread runs no task, and the Swift 6.3 runtime crashes on task-local values outside a task in release builds.
package final class PluginCall: Sendable {
    private static let current: ThreadSpecificVariable<PluginCall> = ThreadSpecificVariable()

    /// Returns whether the current thread's call was cancelled; nil if it can't be. A blocked call polls this every 100 ms.
    package static var isCancelled: (@Sendable () -> Bool)? { current.currentValue?.isCancelled }

    private let isCancelled: @Sendable () -> Bool

    private init(_ isCancelled: @escaping @Sendable () -> Bool) { self.isCancelled = isCancelled }

    /// Runs `body` on the current thread, and cancels its plugin calls once `isCancelled` returns true.
    package static func run<Value>(until isCancelled: @escaping @Sendable () -> Bool, _ body: () -> Value) -> Value {
        let outer: PluginCall? = current.currentValue
        current.currentValue = PluginCall(isCancelled)
        defer { current.currentValue = outer }
        return body()
    }
}
