import StarlingCurves

extension BlobSidecar {
    /// Returns the blobs of a sidecar that has received cells in their place; nil if the cells are malformed.
    ///
    /// - Parameter parts: the cell indices of each response, which lists its cells blob by blob. Together they are 64 different ones.
    package func recoveredBlobs(parts: [[Int]]) -> [[UInt8]]? {
        guard let recovery = CellRecovery(indices: parts.flatMap { $0 }) else { return nil }
        var recovered: [[UInt8]] = []
        for blob in blobs.indices {
            var cells: [ArraySlice<UInt8>] = []
            for part in parts {
                let start = cells.count * blobs.count
                for offset in part.indices {
                    let place = start + blob * part.count + offset
                    cells.append(Self.cell(place % Self.dataCells, of: blobs[place / Self.dataCells]))
                }
            }
            guard let bytes = recovery.blob(from: cells) else { return nil }
            recovered.append(bytes)
        }
        return recovered
    }
}
