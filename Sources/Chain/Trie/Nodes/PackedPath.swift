/// The nibbles above a node, as a dictionary key. Up to 15 nibbles take one word and no allocation. In a trie with hashed keys, hardly
/// any node is deeper.
struct PackedPath: Hashable, Sendable {
    /// A marker bit, followed by the first nibbles.
    private var head: UInt64 = 1
    private var tail: [UInt8] = []

    /// The path of the root.
    init() {}

    init(_ nibbles: [UInt8]) { for nibble in nibbles { append(nibble) } }

    var nibbles: [UInt8] {
        let headCount: Int = (UInt64.bitWidth - 1 - head.leadingZeroBitCount) / 4
        let first: [UInt8] = (0..<headCount).map { UInt8(truncatingIfNeeded: head >> (4 * (headCount - 1 - $0))) & 15 }
        return tail.isEmpty ? first : first + tail
    }

    func appending(_ nibbles: some Sequence<UInt8>) -> PackedPath {
        var path: PackedPath = self
        for nibble in nibbles { path.append(nibble) }
        return path
    }

    private mutating func append(_ nibble: UInt8) {
        if head < 1 << 60 { head = head << 4 | UInt64(nibble) } else { tail.append(nibble) }
    }

    func hash(into hasher: inout Hasher) {
        hasher.combine(head)
        if !tail.isEmpty { hasher.combine(tail) }
    }
}
