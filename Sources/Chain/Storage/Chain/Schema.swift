import StarlingBlocks
import StarlingKeyValue
import StarlingPrimitives

/// The layout of the database, and the encoding of its keys.
///
/// | table | key | value |
/// |---|---|---|
/// | `metadata` | `identity` | RLP `[schema version, genesis hash, network id]` |
/// | | `program` | the oldest release that can read all tables, as text |
/// | | `head` | the 32-byte hash of the head block |
/// | | `safe`, `finalized` | the hash of the newest block with that status; absent if there is none |
/// | | `state`, `state_progress` | see `Schema+State.swift` |
/// | | `trusted_headers` | the segments of the `TrustedChain` |
/// | | `history` | the first block whose history isn't pruned; absent or 0 if nothing is pruned |
/// | | `access_lists_start` | the first block of the backfilled access lists, which end at `access_lists`; may be absent |
/// | | `history_gaps` | RLP `[start, end, …]`: canonical blocks that may lack history (`HistoryGaps`) |
/// | | `state_history` | the number of blocks whose states are kept, if it isn't the default |
/// | | `bodies`, `receipts`, `access_lists` | a number: all canonical blocks below it, except in gaps, have a record in the table,
/// if blocks aren't executed |
/// | | `log_index`, `state_index` | the segments in the table of that name (`IndexManifest`); may be absent or outdated |
/// | `headers` | number ‖ block hash | the header's RLP |
/// | `bodies` | number ‖ block hash | the body's RLP, as in the BlockBodies message |
/// | `receipts` | number ‖ block hash | RLP list of receipts in the form of eth/69: without blooms |
/// | `senders` | number ‖ block hash | the 20-byte sender of each transaction, then a checksum (`SenderRecord`); may be absent |
/// | `access_lists` | number ‖ block hash | the block's access list (EIP-7928), as its header's hash commits to it |
/// | `difficulties` | number ‖ block hash | RLP of the total difficulty, the block's own included |
/// | `numbers` | block hash | number |
/// | `canonical` | number | block hash |
/// | `transactions` | transaction hash | number ‖ index in the block, of the canonical block that contains it |
/// | `log_index`, `state_index` | segment ‖ term ‖ position | the postings up to this one (`PostingPage`) |
/// | `code` | code hash | a contract's code |
/// | `trusted` | number | the hash of the block with this number on the trusted chain, until it is canonical |
///
/// Block numbers have 8 bytes and indices 4, both big-endian. Blocks therefore sort by number, and a range of headers
/// takes one scan. The hash in a key keeps blocks of different branches apart.
///
/// The tables of the state are described in `Schema+State.swift`.
enum Schema {
    /// The schema version. Increment it with each change that older releases can't read, and add a migration from the
    /// previous version, like `FirstFormat`.
    static let version: UInt64 = 2
    /// The oldest release that can read this layout and all its tables. Older releases quote it when they refuse the
    /// database.
    static let program = "0.3.0"

    static let identityKey = Array("identity".utf8)
    static let programKey = Array("program".utf8)
    static let headKey = Array("head".utf8)
    static let trustedKey = Array("trusted_headers".utf8)
    static let historyKey = Array("history".utf8)
    static let gapsKey: [UInt8] = Array("history_gaps".utf8)
    static let accessListsStartKey: [UInt8] = Array("access_lists_start".utf8)
    static let stateHistoryKey: [UInt8] = Array("state_history".utf8)
    /// Earlier releases kept an index of bloom filters under this prefix.
    static let bloomIndexPrefix: [UInt8] = Array("~logs".utf8)

    static func key(_ finality: Finality) -> [UInt8] { Array(finality.rawValue.utf8) }

    static func numberKey(_ number: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * UInt64($0))) }
    }

    static func blockKey(_ number: UInt64, _ hash: Hash32) -> [UInt8] { numberKey(number) + hash.bytes }

    /// Decodes a key made by `blockKey`.
    static func block(_ key: UnsafeRawBufferPointer) -> BlockID? {
        guard key.count == 8 + Hash32.byteCount else { return nil }
        return BlockID(
            number: UInt64(bigEndian: key.loadUnaligned(as: UInt64.self)),
            hash: key.loadUnaligned(fromByteOffset: 8, as: Hash32.self))
    }

    static func manifestKey(_ index: Column) -> [UInt8] { Array(index.name.utf8) }

    static func pageKey(_ segment: UInt64, _ last: Posting) -> [UInt8] {
        withUnsafeBytes(of: (segment.bigEndian, last.term.bigEndian, last.position.bigEndian)) { Array($0) }
    }

    static func number(_ bytes: some Collection<UInt8>) -> UInt64? {
        bytes.count == 8 ? bytes.reduce(0) { $0 << 8 | UInt64($1) } : nil
    }

    static func location(number: UInt64, index: UInt32) -> [UInt8] {
        numberKey(number) + (0..<4).map { UInt8(truncatingIfNeeded: index >> (24 - 8 * UInt32($0))) }
    }

    static func location(_ bytes: [UInt8]) -> (number: UInt64, index: Int)? {
        guard bytes.count == 12, let number = number(bytes[..<8]) else { return nil }
        return (number, bytes[8...].reduce(0) { $0 << 8 | Int($1) })
    }
}
