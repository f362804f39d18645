import Synchronization

/// A call that reads many blocks in small steps, so that it can yield its thread in between.
package protocol Scan: Sendable {
    /// The memory of the results so far, in bytes.
    var heldBytes: Int { get }

    /// Performs the next step, which takes a few milliseconds at most.
    ///
    /// - Returns: whether the scan is complete.
    mutating func advance(on chain: ChainReader) throws(RPCError) -> Bool
}

extension RPCContext {
    /// The time slice of a scan, after which it is queued again.
    private static let turn = Duration.milliseconds(20)

    /// Runs a scan to completion, in time slices (`turn`).
    ///
    /// This keeps long scans from delaying a short one, and stops a scan when its client disconnects.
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
