package import StarlingBlocks
package import StarlingEthWire
import StarlingPrimitives

/// A request for cells of blobs in the pool (eth/72), to be answered on a worker thread.
package struct CellsTask: Sendable {
    /// Bounds the duration of the job. A blob's erasure code takes milliseconds to compute, however few of its cells are
    /// requested, so the size of the response is no such bound.
    private static let maxExtendedBlobs: Int = 32

    let requestID: UInt64
    let transactions: [PooledTransaction]
    let cells: CellMask

    /// Keeps the transactions up to the one with which `maxExtendedBlobs` are reached, if the cells need the erasure code.
    init(requestID: UInt64, transactions: [PooledTransaction], cells: CellMask) {
        var blobs = 0
        self.requestID = requestID
        self.cells = cells
        self.transactions = transactions.prefix { transaction in
            defer { blobs += transaction.sidecar?.blobs.count ?? 0 }
            return cells.isSubset(of: .data) || blobs < Self.maxExtendedBlobs
        }
    }

    /// The maximum size of the response, in bytes.
    package var bytes: Int {
        let blobs = transactions.reduce(0) { $0 + ($1.sidecar?.blobs.count ?? 0) }
        return min(blobs * cells.count, EthLimits.maxCells) * BlobSidecar.bytesPerCell
    }

    /// The response. The cells of the first blob come first, as in go-ethereum. Transactions whose cells can't be computed are
    /// left out.
    ///
    /// - Parameters:
    ///   - verifier: computes cells; nil only if there are no transactions.
    ///   - maxBytes: the size up to which the response is filled.
    package func answer(verifier: (any BlobVerifier)?, maxBytes: Int) -> EthMessage {
        var response: (hashes: [Hash32], groups: [[ArraySlice<UInt8>]]) = ([], [])
        var count = 0
        let limit = min(EthLimits.maxCells, maxBytes / BlobSidecar.bytesPerCell)
        for transaction in transactions where count < limit {
            let blobs = transaction.sidecar?.blobs ?? []
            guard let group = try? group(of: blobs, verifier), !group.isEmpty else { continue }
            response.hashes.append(transaction.hash)
            response.groups.append(group)
            count += group.count
        }
        return .cells(
            requestID: requestID, CellsResponse(hashes: response.hashes, groups: response.groups, cells: cells))
    }

    private func group(
        of blobs: [ArraySlice<UInt8>], _ verifier: (any BlobVerifier)?
    ) throws(BlobVerifierError) -> [ArraySlice<UInt8>] {
        let indices = cells.indices
        var group: [ArraySlice<UInt8>] = []
        for blob in blobs {
            var all = blob
            // The first half is the blob; the rest is its erasure code.
            if !cells.isSubset(of: .data) {
                all = try verifier?.cells(of: blob)[...] ?? []
                guard all.count == BlobSidecar.bytesPerCell * BlobSidecar.cellsPerBlob else { return [] }
            }
            group += indices.map { BlobSidecar.cell($0, of: all) }
        }
        return group
    }
}
