package import StarlingBlocks
package import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
package import StarlingRLP
import StarlingStorage

/// The records of a block that its header commits to, so that any peer can send them.
package enum RecordKind: Sendable {
    /// Transactions, ommers and withdrawals.
    case bodies
    /// Transaction receipts; the header has their root.
    case receipts
    /// Which accounts a block touches, and how (EIP-7928), from Amsterdam on; the header has the hash.
    case accessLists

    var column: Column {
        switch self {
        case .bodies: .bodies
        case .receipts: .receipts
        case .accessLists: .accessLists
        }
    }

    var responseName: String {
        switch self {
        case .bodies: "BlockBodies"
        case .receipts: "Receipts"
        case .accessLists: "BlockAccessLists"
        }
    }

    func isSupported(by version: EthVersion) -> Bool {
        switch self {
        case .bodies, .receipts: true
        case .accessLists: version.hasAccessLists
        }
    }

    /// Whether a version of `snap` has them too.
    func isSupported(bySnap version: UInt64) -> Bool { self == .accessLists && version >= 2 }

    func request(_ id: UInt64, _ hashes: [Hash32], skipping: UInt64) -> EthMessage {
        switch self {
        case .bodies: .getBlockBodies(requestID: id, hashes)
        case .receipts: .getReceipts(requestID: id, hashes, skipping: skipping)
        case .accessLists: .getBlockAccessLists(requestID: id, hashes)
        }
    }
}

/// The records in a response.
package enum EncodedRecords: Sendable {
    case bodies(EncodedList<BlockBody>)
    case receipts(EncodedReceipts)
    case accessLists(EncodedItems)

    /// Decodes the access lists of a `snap` response.
    ///
    /// - Parameter items: the RLP items after the request id.
    /// - Throws: if they aren't one list.
    package init(accessLists items: [UInt8]) throws(RLPError) {
        var reader = RLPReader(items)
        self = .accessLists(try EncodedItems(from: &reader, limit: EthLimits.maxAccessLists))
        try reader.expectEnd()
    }

    var count: Int {
        switch self {
        case .bodies(let bodies): bodies.count
        case .receipts(let receipts): receipts.count
        case .accessLists(let lists): lists.count
        }
    }

    /// Whether the last block's receipts are incomplete.
    var endsInPart: Bool { if case .receipts(let receipts) = self { receipts.isLastIncomplete } else { false } }

    /// The size in bytes.
    var byteCount: Int {
        switch self {
        case .bodies(let bodies): bodies.payload.count
        case .receipts(let receipts): receipts.payload.count
        case .accessLists(let lists): lists.payload.count
        }
    }
}

/// The first receipts of a block whose receipts span several responses (EIP-7975).
struct PartialReceipts: Sendable {
    let block: BlockID
    let receipts: [Receipt]
    /// Whether the receipts must belong to `block`. If the peer may have omitted blocks, they may be a later block's.
    let isCertain: Bool
}

/// The blocks whose records a node keeps.
package struct WantedBlocks: Hashable, Sendable {
    /// The lowest number. Block 0 is never wanted.
    package var first: UInt64
    /// The highest number.
    package var last: UInt64
    /// The numbers of the blocks that are on the trusted chain, and may not be canonical yet.
    package var trusted: Range<UInt64>
    /// The blocks that are left to history backfill.
    package var skipped: [Range<UInt64>] = []

    package init(first: UInt64 = 1, last: UInt64, trusted: Range<UInt64> = 0..<0) {
        (self.first, self.last, self.trusted) = (max(1, first), last, trusted)
    }

    var count: UInt64 { last < first ? 0 : last - first + 1 }

    func excludes(_ block: BlockID) -> Bool { block.number < first || skipped.contains { $0.contains(block.number) } }
}

/// The order in which a `RecordDownloader` requests blocks.
enum RecordOrder: Sendable {
    case oldestFirst, newestFirst

    /// A key by which earlier blocks sort first.
    func rank(_ number: UInt64) -> UInt64 { self == .oldestFirst ? number : ~number }

    func earlier(_ one: UInt64, _ other: UInt64) -> UInt64 { rank(one) <= rank(other) ? one : other }
}
