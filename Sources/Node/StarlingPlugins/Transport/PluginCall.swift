import NIOPosix

/// What a thread that waits for a program's answer knows of its own caller.
///
/// Such a thread runs no task. There the runtime of Swift 6.3 crashes on task-local values in release builds.
package final class PluginCall: Sendable {
    private static let current = ThreadSpecificVariable<PluginCall>()

    /// Says whether nobody needs the answer any more. It is asked ten times a second; nil if somebody always needs it.
    package static var isOver: (@Sendable () -> Bool)? { current.currentValue?.isOver }

    private let isOver: @Sendable () -> Bool

    private init(_ isOver: @escaping @Sendable () -> Bool) { self.isOver = isOver }

    /// Runs `body` on this thread, where `isOver` is as given meanwhile.
    package static func run<Value>(until isOver: @escaping @Sendable () -> Bool, _ body: () -> Value) -> Value {
        let outer = current.currentValue
        current.currentValue = PluginCall(isOver)
        defer { current.currentValue = outer }
        return body()
    }
}
