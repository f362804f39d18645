package import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP

/// Transactions that the sender has: `[types, [size, …], [hash, …]]` in NewPooledTransactionHashes (EIP-5793), followed by the
/// cells from eth/72 on (EIP-8070).
package struct TransactionAnnouncements: Hashable, Sendable {
    /// One transaction of an announcement.
    package struct Entry: Hashable, Sendable {
        /// The transaction's type, which may be unknown to this node.
        package var type: UInt8
        /// The length of `type || …`, in bytes. It includes the sidecar of a blob transaction, from eth/72 on without the blobs.
        package var size: UInt32
        /// The transaction's hash.
        package var hash: Hash32

        package init(type: UInt8, size: UInt32, hash: Hash32) {
            self.type = type
            self.size = size
            self.hash = hash
        }

        /// The announcement of a transaction to peers of a version.
        package init(_ transaction: PooledTransaction, version: EthVersion) {
            type = transaction.transaction.type.rawValue
            size = UInt32(clamping: version.announcedSize(of: transaction))
            hash = transaction.hash
        }

        /// The announcement of a transaction without a sidecar.
        package init(_ transaction: Transaction) {
            type = transaction.type.rawValue
            size = UInt32(clamping: transaction.size)
            hash = transaction.hash
        }
    }

    /// The types, in the order of the hashes.
    package private(set) var types: [UInt8]
    /// The sizes in bytes, in the order of the hashes; 32 bits, as in go-ethereum.
    package private(set) var sizes: [UInt32]
    /// The hashes.
    package private(set) var hashes: [Hash32]
    /// The cells that the sender has of each announced blob transaction, from eth/72 on. EIP-8070 omits the mask if no
    /// blob transaction is announced; like go-ethereum, the node sends zeros instead.
    package private(set) var cells: CellMask

    /// The announcement of these transactions.
    package init(_ entries: some Collection<Entry>, cells: CellMask = .none) {
        self.init(entries: Array(entries), cells: cells)
    }

    /// Not generic, because other modules would run it unspecialized.
    package init(entries: [Entry], cells: CellMask) {
        self.cells = cells
        types = entries.map(\.type)
        sizes = entries.map(\.size)
        hashes = entries.map(\.hash)
    }

    /// Whether there is a type and a size for each hash. Always true after the message was decoded.
    var isConsistent: Bool { types.count == hashes.count && sizes.count == hashes.count }

    /// The number of announced transactions.
    package var count: Int { hashes.count }

    /// The announced transactions, in the order of the message.
    package var entries: some Sequence<Entry> & Sendable {
        let all = self
        return hashes.indices.lazy.map { Entry(type: all.types[$0], size: all.sizes[$0], hash: all.hashes[$0]) }
    }
}

extension TransactionAnnouncements {
    func encode(_ version: EthVersion, to writer: inout RLPWriter) {
        writer.list { list in
            list.write(types)
            list.list { inner in for size in sizes { inner.write(size) } }
            list.write(list: hashes)
            if version.hasCells { list.write(cells) }
        }
    }

    init(from reader: inout RLPReader, _ version: EthVersion) throws(RLPError) {
        let limit = EthLimits.maxAnnouncedHashes
        var list = try reader.readList()
        types = Array(try list.readBytes(limit: limit))
        sizes = try list.readList(limit: limit) { (sizes) throws(RLPError) in try sizes.read(UInt32.self) }
        hashes = try list.readList(limit: limit)
        cells = version.hasCells ? try list.read() : .none
        try list.expectEnd()
    }
}
