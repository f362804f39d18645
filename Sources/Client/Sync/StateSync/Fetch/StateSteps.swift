/// Counts the progress of a state download, so that a stall can be detected.
///
/// A step takes a fair amount of new data. Otherwise a peer could hide a stall with one account or changed leaf at a time.
struct StateSteps: Sendable {
    private static let bytesPerStep: Int = 32 << 10
    /// The weight of a changed account or slot. Trie nodes count only in the first pass, because each one repeats the upper nodes.
    private static let bytesPerChange: Int = 256
    /// The least weight of a response that completes its request.
    private static let bytesPerRequest: Int = 4 << 10

    private var bytes: UInt64 = 0
    /// Whether a pass of healing has ended in this download.
    var hasHealed: Bool = false

    var count: UInt64 { bytes / UInt64(Self.bytesPerStep) }

    /// Records a step of local work.
    mutating func advance() { bytes += UInt64(Self.bytesPerStep) }

    /// Records a valid response.
    mutating func record(_ check: StateCheck) {
        if check.request.content.isNodes, !hasHealed, !check.isUndersized { return advance() }
        let data = check.isTruncated ? check.payloadBytes : max(check.payloadBytes, Self.bytesPerRequest)
        bytes += UInt64(check.request.content.isNodes ? check.changes.count * Self.bytesPerChange : data)
    }
}
