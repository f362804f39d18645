/// Decides whether a subscriber reads too slowly.
///
/// A *burst* is the notifications that are sent at the same moment. The logs of a full block exceed any reasonable
/// limit before even the fastest client can read them. So two bursts are allowed on top of the limit: a reorg sends the
/// removed logs, and then the new ones.
struct NoticeBacklog {
    private let maxBytes: Int
    /// The largest burst since the backlog was last within the limit.
    private var burstBytes: Int = 0

    init(maxBytes: Int) { self.maxBytes = maxBytes }

    /// Returns whether more notifications may be sent to a client that hasn't received `waitingBytes` of the earlier ones.
    mutating func admits(_ notices: Notices, waitingBytes: Int) -> Bool {
        burstBytes = waitingBytes <= maxBytes ? notices.burstBytes : max(burstBytes, notices.burstBytes)
        return waitingBytes - 2 * burstBytes <= maxBytes
    }
}
