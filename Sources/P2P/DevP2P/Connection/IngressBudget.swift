/// Counts the messages that wait for the node, and their bytes, against each capability's limits.
struct IngressBudget: Sendable {
    private struct Share: Sendable {
        let limits: IngressLimits
        var bytes = 0
        var messages = 0

        var isExhausted: Bool { bytes >= limits.maxBufferedBytes || messages >= limits.maxBufferedMessages }
    }

    private var shares: [Share] = []
    /// The waiting bytes of all capabilities together.
    private var bytes = 0
    private var maxBytes = Int.max

    /// Whether one capability's limit or the total limit is reached. Frames arrive in order, so all capabilities then
    /// have to wait.
    private(set) var isExhausted = false

    init() {}

    /// - Parameters:
    ///   - limits: those of the shared capabilities, in the order of their codes.
    ///   - maxBytes: the maximum number of waiting bytes of all of them together.
    init(_ limits: [IngressLimits], maxBytes: Int) {
        shares = limits.map { Share(limits: $0) }
        self.maxBytes = maxBytes
    }

    /// Counts a waiting message. `place` is its capability's position in `MessageCodes.ranges`.
    mutating func add(place: Int, bytes count: Int) {
        shares[place].bytes += count
        shares[place].messages += 1
        bytes += count
        if shares[place].isExhausted || bytes >= maxBytes { isExhausted = true }
    }

    /// Starts again from zero, after the node has taken all messages.
    mutating func refill() {
        for place in shares.indices {
            shares[place].bytes = 0
            shares[place].messages = 0
        }
        bytes = 0
        isExhausted = false
    }
}
