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
    package func complete<S: Scan>(_ scan: S) async throws(RPCError) -> S {
        let state = ScanState(scan)
        let (chain, threads) = (chain, workers[.scan])
        let deadline = threads.deadline
        var heldBytes = 0
        while true {
            let (isComplete, bytes) = try await threads.run(for: caller, holding: heldBytes, until: deadline) {
                (_) throws(RPCError) in
                try state.scan.withLock { (scan) throws(RPCError) in
                    let end = ContinuousClock.now + Self.turn
                    repeat {
                        if try scan.advance(on: chain) { return (true, scan.heldBytes) }
                    } while ContinuousClock.now < end
                    return (false, scan.heldBytes)
                }
            }
            if isComplete { return state.scan.withLock { $0 } }
            heldBytes = bytes
        }
    }
}

/// Only one thread at a time works on a scan.
private final class ScanState<S: Scan>: Sendable {
    let scan: Mutex<S>

    init(_ scan: S) { self.scan = Mutex(scan) }
}
