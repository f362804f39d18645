/// Whether a store may delay a write in favour of others.
package enum WritePriority: Sendable {
    case normal
    /// For work that nothing waits for. Its writes may block their thread for seconds.
    case background

    private static let binding: TaskLocal<WritePriority> = TaskLocal(wrappedValue: .normal)

    /// The priority of the writes that the caller makes.
    package static var current: WritePriority { binding.get() }

    /// Runs `work`, whose writes have this priority.
    package func run<Value>(_ work: () -> Value) -> Value { Self.binding.withValue(self, operation: work) }
}
