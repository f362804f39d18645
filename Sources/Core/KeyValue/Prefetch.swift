/// A running prefetch.
public struct Prefetch: Sendable {
    /// Skips the reads that haven't begun.
    package let cancel: @Sendable () -> Void

    /// - Parameter cancel: skips the reads that haven't begun.
    public init(cancel: @escaping @Sendable () -> Void) { self.cancel = cancel }
}
