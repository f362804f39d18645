import StarlingDevP2P
import StarlingPrimitives

/// Large compact blocks whose headers haven't been checked yet. Matching many short ids with the pool takes far longer
/// than checking a seal, and anybody can forge a header.
struct UncheckedBlocks: Sendable {
    struct Entry: Sendable {
        let compact: CompactBlock
        let hash: Hash32
        let sender: Peer
        let isPulled: Bool
        /// Whether the owner is checking the header.
        var isUnderway = false
    }

    /// Above either limit, the header is checked first. A smaller block is matched as fast as a seal is checked.
    private static let maxTransactions = 1_024
    private static let maxBytes = 32 << 10
    private static let maxPerPeer = 2

    private(set) var entries: [Entry] = []

    static func needsCheck(_ compact: CompactBlock) -> Bool {
        compact.transactionCount > maxTransactions || compact.byteCount > maxBytes
    }

    /// - Parameter limit: the maximum size of all entries, in bytes.
    /// - Returns: false if the size limit or the peer's quota is reached.
    mutating func append(_ entry: Entry, limit: Int) -> Bool {
        let bytes = entries.reduce(entry.compact.byteCount) { $0 + $1.compact.byteCount }
        guard bytes <= limit, entries.count(where: { $0.sender == entry.sender }) < Self.maxPerPeer else {
            return false
        }
        entries.append(entry)
        return true
    }

    /// Returns the entries of a block whose header check hasn't started, and marks them as underway.
    mutating func begin(_ hash: Hash32) -> [Entry] {
        let found = entries.filter { $0.hash == hash && !$0.isUnderway }
        for index in entries.indices where entries[index].hash == hash { entries[index].isUnderway = true }
        return found
    }

    /// Removes and returns the entries of a block that `isWanted` chooses.
    mutating func take(_ hash: Hash32, where isWanted: (Entry) -> Bool) -> [Entry] {
        let taken = entries.filter { $0.hash == hash && isWanted($0) }
        entries.removeAll { $0.hash == hash && isWanted($0) }
        return taken
    }

    mutating func removeAll(of peer: Peer) { entries.removeAll { $0.sender == peer } }
}
