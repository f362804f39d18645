package import StarlingBlocks
package import StarlingPrimitives
import StarlingRLP

/// A GetCells request for the same cell indices of every blob of some transactions (EIP-8070). On the wire it is
/// `request-id, [hash, …], cells`.
package struct CellsRequest: Hashable, Sendable {
    /// The hashes of the transactions.
    package var hashes: [Hash32]
    /// The cells of each blob.
    package var cells: CellMask

    package init(hashes: [Hash32], cells: CellMask) {
        self.hashes = hashes
        self.cells = cells
    }

    func encodeFields(to list: inout RLPWriter) {
        list.write(list: hashes)
        list.write(cells)
    }

    /// Decodes a request, and ignores hashes beyond `EthLimits.maxCellTransactions`.
    init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        hashes = try list.readFirstHashes(EthLimits.maxCellTransactions)
        cells = try list.read()
    }
}
