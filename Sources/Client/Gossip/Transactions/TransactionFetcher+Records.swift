import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO

extension TransactionFetcher {
    struct Wanted: Sendable {
        enum Stage: Equatable, Sendable {
            /// It may still be pushed.
            case waiting
            case queued
            case fetching(ConnectionID)
            /// It has arrived, and its blobs are being fetched or checked.
            case checking
        }

        struct Announcer: Sendable {
            /// The cells that the peer has, if it `sendsCells`.
            var cells: CellMask
            let connection: ConnectionID
            let type: UInt8
            let size: UInt32
            /// Whether type and size come from the peer's announcement. Only then is a mismatch an offence.
            let isStated: Bool
            /// Whether the peer sends the transaction without its blobs (eth/72).
            let sendsCells: Bool
            /// The number of invalid copies to which it was one of several contributors.
            var strikes: UInt8 = 0
            /// Whether the hash is in the announcer's line.
            var isInLine = false

            /// Whether it has enough cells without the help of others.
            var hasEnoughCells: Bool { cells.count >= BlobSidecar.dataCells }

            func isHonest(about transaction: PooledTransaction, _ peer: Peer) -> Bool {
                !isStated
                    || type == transaction.transaction.type.rawValue
                        && EthVersion(of: peer).allows(announcedSize: size, of: transaction)
            }
        }

        var stage = Stage.waiting
        var announcers: [Announcer]
        /// Whether it is in the fetcher's list of `incomplete` transactions.
        var expires: Bool = false

        /// Whether it is a queued blob transaction that no announcers can complete.
        var isIncomplete: Bool { stage == .queued && announcers.allSatisfy(\.sendsCells) && !hasEnoughCells }

        /// Whether an announcer may be asked.
        func mayBeRequested(from index: Int) -> Bool {
            stage == .queued && (!announcers[index].sendsCells || hasEnoughCells)
        }

        /// Whether the announcers that send cells have enough of them together.
        var hasEnoughCells: Bool {
            announcers.reduce(CellMask.none) { $1.sendsCells ? $0.union($1.cells) : $0 }.count >= BlobSidecar.dataCells
        }
    }

    struct Source: Sendable {
        let peer: Peer
        /// The number of wanted hashes that it has announced.
        var count = 0
        /// The hashes that it has announced, some of them no longer wanted.
        var announced: HashLine
        /// The queued hashes that it can be asked for, in order. Some may no longer be wanted, or be requested from
        /// another peer.
        var line: HashLine
        /// Like `line`, for the transactions that it sends without their blobs. They need room in the `CellFetcher`.
        var cellLine: HashLine
        /// The hashes that left `line` while the budget had no room for their transactions.
        var largeLine: HashLine
        /// When it last announced a transaction that waits for a push.
        var lastWait: Instant?
        /// The ids of the latest requests that were given up. Responses to them are ignored.
        var givenUp: [UInt64] = []
        /// The number of requested transactions that it lacked, minus those that it delivered; at most one more than
        /// `maxLacking`.
        var lacking = 0
        /// How long its last response took.
        var responseTime: Duration

        init(_ peer: Peer, capacity: Int) {
            self.peer = peer
            responseTime = peer.traits.roundTrip
            announced = HashLine(capacity: 2 * capacity)
            line = HashLine(capacity: 2 * capacity)
            cellLine = HashLine(capacity: 2 * capacity)
            largeLine = HashLine(capacity: 2 * capacity)
        }

        var hasQueued: Bool { !line.isEmpty || !cellLine.isEmpty || !largeLine.isEmpty }

        /// Removes the next hash from the lines that have room.
        mutating func popFirst(isLarge: Bool, hasCells: Bool) -> Hash32? {
            (isLarge ? largeLine.popFirst() : nil) ?? line.popFirst()
                ?? (isLarge && hasCells ? cellLine.popFirst() : nil)
        }
    }
}
