import Synchronization

/// A call that reads many blocks, one step after the other.
package protocol Scan: Sendable {
    /// The memory of what it has found, in bytes.
    var heldBytes: Int { get }

    /// Makes the next step, of some milliseconds at most.
    ///
    /// - Returns: whether it was the last one.
    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool
}

extension RPCContext {
    /// How long a scan keeps its thread while others wait.
    private static let turn = Duration.milliseconds(20)

    /// Completes a scan. After each turn of some milliseconds it waits for the next one. So a short scan isn't held up by long ones, and
    /// nothing goes on for a client that has hung up.
    ///
    /// - Parameter start: creates the scan in its first turn.
    package func complete<S: Scan>(_ start: @escaping @Sendable (ChainReader) throws(RPCError) -> S)
        async throws(RPCError) -> S
    {
        let state = ScanState<S>()
        let (chain, threads) = (chain, workers[.scan])
        let deadline = threads.deadline
        var heldBytes = 0
        while true {
            let (finished, bytes) = try await threads.run(for: caller, holding: heldBytes, until: deadline) {
                (_) throws(RPCError) -> (S?, Int) in
                var scan = if let paused = state.scan.withLock({ $0.take() }) { paused } else { try start(chain) }
                let end = ContinuousClock.now + Self.turn
                repeat {
                    if try scan.advance(on: chain) { return (scan, scan.heldBytes) }
                } while ContinuousClock.now < end
                state.scan.withLock { $0 = scan }
                return (nil, scan.heldBytes)
            }
            if let finished { return finished }
            heldBytes = bytes
        }
    }
}

/// Holds a scan between its turns.
private final class ScanState<S: Scan>: Sendable {
    let scan: Mutex<S?> = Mutex(nil)
}
