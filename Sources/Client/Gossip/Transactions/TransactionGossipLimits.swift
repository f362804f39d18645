import StarlingEthWire

/// The limits and intervals of transaction gossip. The defaults are go-ethereum's where it has them (eth.md, section
/// 3).
package struct TransactionGossipLimits: Hashable, Sendable {
    /// The number of transactions, and of announcements, that wait to be sent to a peer. If there are more,
    /// the peer gets them from a paced pass over the pool.
    package var queuePerPeer = 4_096
    /// The minimum interval between batches of transactions: under load messages get longer, not more frequent. An idle node
    /// doesn't wait.
    package var broadcastInterval = Duration.milliseconds(20)
    /// The interval between batches of announcements under load. After a small batch it is shorter, down to a fifth.
    /// On a busy node with many peers, most peers get a batch only once in ten intervals.
    package var announceInterval = Duration.milliseconds(100)
    /// The number of randomly chosen peers whose announcements are never staggered.
    var promptPeers: Int = 3
    /// The maximum number of messages to one peer in a batch.
    package var packetsPerBatch = 4

    /// The maximum number of announced, unfetched hashes per peer. More wait in the peer's backlog.
    package var announcedPerPeer = 4_096
    /// The maximum number of announced hashes of all peers. Above it, peers with less than an equal share may still
    /// announce.
    package var maxAnnounced = 65_536
    /// The number of announcements that one peer may send at once. Messages beyond the allowance are ignored.
    package var announcementBurst = 32_768
    /// The number of announcements that one peer may send per second.
    package var announcementsPerSecond = 8_192
    /// The maximum time that an announced transaction may still arrive without a request. Within it, the node waits as long as
    /// pushes have recently taken.
    package var arrivalWait = Duration.milliseconds(500)
    /// Hashes that become due within this time are requested along with those that are due. It shrinks with the wait.
    package var gatherSlack = Duration.milliseconds(100)
    /// How long the link may have room for a response, besides two round trips, before other announcers are asked too.
    package var patience = Duration.milliseconds(500)
    /// How long it may have room before the peer is reported for a timeout.
    package var requestTimeout = Duration.seconds(5)
    /// The maximum number of hashes in a request.
    package var hashesPerRequest = EthLimits.maxRequestedTransactions
    /// The maximum size of the requested transactions, as announced, in bytes.
    package var bytesPerRequest = EthLimits.requestedTransactionBytes

    /// The maximum number of transactions that wait for their blobs (eth/72). Above it, each peer may still have `cellRequestsPerPeer`.
    package var waitingForCells = 256
    /// The maximum number of transactions of one peer that wait for their blobs.
    package var waitingForCellsPerPeer = 32
    /// The maximum number of pending requests for cells to one peer, one transaction each.
    package var cellRequestsPerPeer = 4

    /// How many more of its announced transactions a peer may lack than it delivers. Beyond that, other announcers are
    /// asked first.
    package var maxLacking = 64

    /// The maximum number of a peer's transactions under validation. A single message may have this many. At half of
    /// it, reading from the peer pauses; hashes beyond it wait in the peer's backlog.
    package var validatingPerPeer = EthLimits.maxTransactions
    /// The number of a peer's transactions per spam check. If fewer than one in eight was useful, the peer is
    /// throttled; it is penalized if it pushed unpayable ones while claiming this node's head.
    package var judgedTransactions = 1_024
    /// The number of permanently rejected transactions that are remembered, and not requested again. Four times as many
    /// mined transactions are remembered.
    package var maxRemembered = 32_768
    /// How long a permanently rejected transaction isn't requested again.
    package var refusalLifetime = Duration.seconds(300)

    /// The bytes of transactions that one peer may fetch at once. Beyond that, responses are shorter and wait.
    package var servedBurst = 16 << 20
    /// The bytes of transactions that one peer may fetch per second.
    package var servedPerSecond = 4 << 20

    package init() {}
}
