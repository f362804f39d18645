import StarlingBlocks
import StarlingPrimitives

/// Converts accounts without storage or code, the most common kind, from the slim to the full encoding. The two differ
/// only in their last fields, so nothing needs to be decoded.
package enum PlainAccount {
    private static let end = [0xa0] + Hash32.emptyTrieRoot.bytes + [0xa0] + Hash32.emptyCodeHash.bytes

    /// Returns the account's full RLP, as in the state trie.
    ///
    /// - Parameter slim: the slim encoding, which the `snap` protocol and the database use.
    /// - Returns: nil for any other account. Nonce and balance aren't validated; malformed ones show as a wrong state
    ///   root.
    package static func rlp(slim: ArraySlice<UInt8>) -> [UInt8]? {
        var rlp: [UInt8]?
        _ = slim.withUnsafeBytes { withRLP(slim: $0) { rlp = Array($0) } }
        return rlp
    }

    /// Calls `body` with what `rlp(slim:)` returns, in bytes that are valid during the call only.
    ///
    /// - Returns: false, without a call, for any other account.
    package static func withRLP(slim: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
        // The items of a list of at most 55 bytes begin after one byte.
        guard let first = slim.first, (0xc4...0xf7).contains(first), slim.count == Int(first) - 0xc0 + 1, isPlain(slim)
        else { return false }
        let count = slim.count - 3 + end.count
        withUnsafeTemporaryAllocation(byteCount: 128, alignment: 8) { bytes in
            bytes[0] = 0xf8
            bytes[1] = UInt8(truncatingIfNeeded: count)
            UnsafeMutableRawBufferPointer(rebasing: bytes[2...]).copyMemory(
                from: UnsafeRawBufferPointer(rebasing: slim[1..<slim.count - 2]))
            end.withUnsafeBytes {
                UnsafeMutableRawBufferPointer(rebasing: bytes[(slim.count - 1)...]).copyMemory(from: $0)
            }
            body(UnsafeRawBufferPointer(rebasing: bytes[..<(count + 2)]))
        }
        return true
    }

    /// Whether an account has neither slots nor code: two empty strings follow its nonce and balance, and nothing else.
    ///
    /// The last two bytes alone don't show it, because a storage root or a code hash may end like that.
    ///
    /// - Parameter slim: the slim encoding (`Account.slim`).
    private static func isPlain(_ slim: UnsafeRawBufferPointer) -> Bool {
        var next = slim.startIndex + 1
        for _ in 0..<2 {
            guard next < slim.endIndex else { return false }
            // In RLP, a byte below 0x80 encodes itself. Otherwise it is 0x80 plus the string's length.
            next += slim[next] < 0x80 ? 1 : Int(slim[next]) - 0x7f
        }
        return slim.endIndex == next + 2 && slim[next] == 0x80 && slim[next + 1] == 0x80
    }
}
