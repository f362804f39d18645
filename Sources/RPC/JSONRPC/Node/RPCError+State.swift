import StarlingBlocks
import StarlingPrimitives
import StarlingStorage

// The errors for a missing state. They start with go-ethereum's message, which clients look for, and add the available range.
extension RPCError {
    /// The error for a block at or below the stored state's block.
    static func statePruned(_ header: Header, stored: StateHead) -> RPCError {
        let option: String = header.number < stored.rowsFrom ? " (--state-history keeps more)" : ""
        return .failed(
            "\(missingState(header)) from block \(stored.rowsFrom) on\(option), and proofs from block \(stored.triesFrom) on"
        )
    }

    /// The error for a block above the stored state's block.
    ///
    /// - Parameter isFollowing: whether the state will reach the block.
    static func stateBehind(_ header: Header, stored: StateHead, isFollowing: Bool) -> RPCError {
        let number: UInt64 = stored.block.number
        let range: String = stored.rowsFrom == number ? "block \(number)" : "blocks \(stored.rowsFrom) to \(number)"
        let outlook: String =
            isFollowing ? "is catching up to block \(header.number)" : "stores later blocks without executing them"
        var error: RPCError = .failed("\(missingState(header)) of \(range), and \(outlook)")
        error.isTransient = isFollowing && header.number == number + 1
        return error
    }

    private static func missingState(_ header: Header) -> String {
        "historical state \(header.stateRoot.hex) is not available: this node has the state"
    }
}
