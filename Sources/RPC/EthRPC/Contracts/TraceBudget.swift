package import StarlingJSONRPC

/// The memory that a tracer may still allocate, measured in bytes of the resulting response.
///
/// A tracer reserves each item before it copies it. After the first refusal every reservation fails, and `CallSite` cancels the EVM.
package final class TraceBudget {
    private var remainingBytes: Int
    private let error: RPCError
    package private(set) var isExhausted: Bool = false
    /// Whether the tracer has failed to read the state. The transaction may have succeeded nevertheless.
    package private(set) var hasFailedRead: Bool = false

    /// - Parameter error: the client's error if the budget is exceeded.
    package init(bytes: Int, error: RPCError = .responseTooLarge) {
        remainingBytes = bytes
        self.error = error
    }

    /// Returns whether the caller may allocate this many bytes.
    package func reserve(_ bytes: Int) -> Bool {
        isExhausted = isExhausted || bytes > remainingBytes
        if !isExhausted { remainingBytes -= bytes }
        return !isExhausted
    }

    /// Gives back reserved bytes that weren't needed, or were freed.
    package func release(_ bytes: Int) { remainingBytes += bytes }

    /// The size of revert data in a response: its hex digits, and its reason as a JSON string, where a control character takes 6 bytes.
    package static func size(ofRevert output: [UInt8]) -> Int {
        2 * output.count + (RevertReason.text(in: output)?.utf8.reduce(0) { $0 + ($1 < 0x20 ? 6 : 1) } ?? 0)
    }

    /// Reads the state for a tracer, whose callbacks can't throw. Returns nil after a failure, which voids the trace.
    package func reading<Value>(_ read: () throws -> Value) -> Value? {
        do { return try read() } catch {
            hasFailedRead = true
            return nil
        }
    }

    /// Throws if a reservation has failed.
    package func check() throws(RPCError) {
        if isExhausted { throw error }
    }
}
