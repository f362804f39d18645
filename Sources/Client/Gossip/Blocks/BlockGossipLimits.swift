import StarlingBlocks
import StarlingPrimitives
import StarlingSansIO

/// The limits and timeouts of block gossip, in addition to those of the mesh (`TopicLimits`).
package struct BlockGossipLimits: Hashable, Sendable {
    /// The number of blocks remembered as seen.
    package var maxSeen = 4_096
    /// The number of blocks held for relaying and for requests: the newest.
    package var maxHeld = 64
    /// The maximum size of the held blocks in memory, in bytes.
    package var maxHeldBytes = 32 << 20
    /// The number of blocks whose arrival times are remembered.
    package var maxArrivals = 1_024

    /// The maximum number of compact blocks of one peer that wait for transactions. Two allow for a competing block at
    /// the same height, and suffice at one block per second. Blocks whose requests have timed out are counted
    /// separately, against the same limit.
    package var maxPartialPerPeer = 2
    /// The maximum number of compact blocks (*forms*) kept for one block. Each mesh neighbour sends its own.
    package var maxForms = 12
    /// The maximum memory of all waiting forms and their transactions, in bytes. Above it, the peer that uses the most
    /// loses forms.
    package var maxPartialBytes = 8 << 20
    /// The delay before the next sender is asked for missing transactions: as long as most peers need to respond. If we
    /// waited for the first one's timeout, a peer that is first and then deliberately slow would cost a second.
    package var nextAskDelay = Duration.milliseconds(150)
    /// The timeout of a request for missing transactions: enough for 150 KB at 2 Mbit/s and a round trip of 200 ms.
    package var transactionsTimeout = Duration.seconds(1)
    /// The timeout of a request for a whole block.
    package var requestTimeout = Duration.seconds(3)
    /// The maximum number of pending requests per peer.
    package var maxRequestsPerPeer = 4
    /// The maximum number of peers that are asked for the whole block after its body didn't match the body root.
    package var maxWholeRequests = 4

    /// Transactions newer than this are prefilled, because other nodes may not have them yet: a push takes four hops of
    /// 100 ms, and an announced transaction waits half a second.
    package var freshFor = Duration.seconds(1)
    /// The maximum number of new transactions that are remembered.
    package var maxFresh = 8_192
    /// The bytes of prefilled transactions in a compact block. Each costs its size in every copy; a missing one costs
    /// one round trip.
    package var maxPrefilledBytes = 16 << 10

    /// The number of recent blocks that determine how many repair symbols (`BlockRepair`) a compact block carries.
    ///
    /// The symbols cover the most transactions that this node lacked in any of these blocks, times `repairMargin`, and
    /// at least `minRepaired`. Symbols for two transactions take less than a tenth of the size of 1,000 short ids.
    package var repairMemory = 8
    /// See `repairMemory`.
    package var repairMargin = 1.25
    /// See `repairMemory`.
    package var minRepaired = 2
    /// Extra repair symbols: with e of them, decoding fails with probability 2^-e.
    package var repairSlack = 4

    /// How far below the head a block may be to be assembled here. Others are left to the downloader. go-ethereum's
    /// block fetcher allowed 7 below and 32 above.
    package var fetchedBelowHead: UInt64 = 7
    /// How far above the head a block may be to be assembled here.
    package var fetchedAboveHead: UInt64 = 32

    /// The number of blocks that one peer may send at once. Exceeding this or one of the next five rates is spam.
    package var blockBurst = 64.0
    /// The blocks that one peer may send per second.
    package var blocksPerSecond = 8.0
    /// The block announcements that one peer may send at once.
    package var announcementBurst = 1_024.0
    /// The block announcements that one peer may send per second.
    package var announcementsPerSecond = 64.0
    /// The requests that one peer may send at once.
    package var requestBurst = 64.0
    /// The requests that one peer may send per second.
    package var requestsPerSecond = 16.0
    /// The size of a response in bytes above which no further block is added.
    package var softResponseBytes = 4 << 20

    package init() {}
}

extension BlockGossipLimits {
    /// Whether a block is close enough to the head to be assembled and fetched by gossip.
    func isNear(_ number: UInt64, head: UInt64) -> Bool {
        number >= head ? number - head <= fetchedAboveHead : head - number <= fetchedBelowHead
    }

    /// The indices of the transactions that a compact block includes in full.
    ///
    /// - Parameters:
    ///   - brought: the indices of transactions that this node lacked.
    ///   - fresh: transactions that have just entered the pool.
    func prefilled(in block: Block, brought: Set<UInt16>, fresh: RecentSet<Hash32>) -> [Int] {
        var prefilled: [Int] = []
        var bytes: Int = 0
        for (index, transaction) in block.transactions.enumerated() {
            guard brought.contains(UInt16(truncatingIfNeeded: index)) || fresh.contains(transaction.hash),
                bytes + transaction.size <= maxPrefilledBytes
            else { continue }
            bytes += transaction.size
            prefilled.append(index)
        }
        return prefilled
    }
}
