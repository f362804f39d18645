public import Chain
public import Primitives
import RLP

/// The cells that GetCells requests: the same ones of each blob of these transactions (EIP-8070). On the wire it is
/// `request-id, [hash, …], cells`.
public struct CellsRequest: Hashable, Sendable {
    /// The hashes of the transactions.
    public var hashes: [Hash32]
    /// The cells of each blob.
    public var cells: CellMask

    public init(hashes: [Hash32], cells: CellMask) {
        self.hashes = hashes
        self.cells = cells
    }

    func encodeFields(to list: inout RLPWriter) {
        list.write(list: hashes)
        list.write(cells)
    }

    /// Of too many hashes the first ones are read.
    init(fieldsFrom list: inout RLPReader) throws(RLPError) {
        hashes = try list.readFirstHashes(EthLimits.maxCellTransactions)
        cells = try list.read()
    }
}
