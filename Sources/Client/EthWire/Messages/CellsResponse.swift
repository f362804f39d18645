package import StarlingBlocks
package import StarlingDevP2P
package import StarlingPrimitives
import StarlingRLP

/// Cells of blobs (EIP-8070), one group for each transaction, still encoded. On the wire it is
/// `request-id, [hash, …], [[cell, …], …], cells`.
///
/// For a transaction with several blobs, go-ethereum orders the cells by blob, but the specification orders them by
/// cell index.
package struct CellsResponse: Hashable, Sendable {
    /// The hashes of the transactions.
    package var hashes: [Hash32]
    /// For each transaction the list of its cells.
    package var groups: EncodedItems
    /// The cell indices that the response has for each blob: all or some of those requested.
    package var cells: CellMask

    /// - Parameter groups: for each transaction its cells, 2,048 bytes each.
    package init(hashes: [Hash32], groups: [[ArraySlice<UInt8>]], cells: CellMask) {
        self.hashes = hashes
        self.cells = cells
        self.groups = EncodedItems(
            groups.map { group in
                var writer = RLPWriter()
                writer.list { list in for cell in group { list.write(cell) } }
                return writer.bytes
            })
    }

    /// Whether there is a group for each hash, and no cells if `cells` names none. Always true after the message was decoded.
    var isConsistent: Bool {
        hashes.count == groups.count && (!cells.isEmpty || groups.payload.allSatisfy { $0 == 0xc0 })
    }

    /// Decodes the cells of one transaction.
    ///
    /// - Throws: `limitExceeded` for more than `limit` cells, `malformed` for one of another size.
    package func decodeGroup(_ index: Int, limit: Int) throws(WireError) -> [ArraySlice<UInt8>] {
        do throws(RLPError) {
            var reader = RLPReader(groups.items()[index])
            return try reader.readList(limit: limit) { (list) throws(RLPError) in
                let cell = try list.readBytes()
                guard cell.count == BlobSidecar.bytesPerCell else {
                    throw .wrongLength(expected: BlobSidecar.bytesPerCell, found: cell.count)
                }
                return cell
            }
        } catch {
            throw WireError(error)
        }
    }

    func encodeFields(to list: inout RLPWriter) {
        list.write(list: hashes)
        list.write(groups)
        list.write(cells)
    }

    init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        hashes = try list.readList(limit: EthLimits.maxCellTransactions)
        groups = try EncodedItems(from: &list, limit: EthLimits.maxCellTransactions)
        cells = try list.read()
    }
}
