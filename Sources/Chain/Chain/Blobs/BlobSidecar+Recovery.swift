import Curves

extension BlobSidecar {
    /// Returns the blobs of a sidecar that has received cells in their place; nil if the cells are malformed.
    ///
    /// - Parameters:
    ///   - parts: the cell indices of each response. Together they are 64 different ones.
    ///   - isByIndex: whether a response lists its cells by index, as the eth/72 specification does, instead of blob by blob, as
    ///     go-ethereum does.
    package func recoveredBlobs(parts: [[Int]], isByIndex: Bool) -> [[UInt8]]? {
        guard let recovery = CellRecovery(indices: parts.flatMap { $0 }) else { return nil }
        var recovered: [[UInt8]] = []
        for blob in blobs.indices {
            var cells: [ArraySlice<UInt8>] = []
            for part in parts {
                let start = cells.count * blobs.count
                for offset in part.indices {
                    let place = start + (isByIndex ? offset * blobs.count + blob : blob * part.count + offset)
                    cells.append(Self.cell(place % Self.dataCells, of: blobs[place / Self.dataCells]))
                }
            }
            guard let bytes = recovery.blob(from: cells) else { return nil }
            recovered.append(bytes)
        }
        return recovered
    }
}
