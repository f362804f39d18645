import CISAL

/// A systematic Reed-Solomon code over GF(256): any `dataShards` of its `totalShards` shards restore the data.
///
/// The generator is ISA-L's Cauchy matrix (`gf_gen_cauchy1_matrix`): the identity, followed by rows `i` with `1 / (i xor j)` in
/// column `j`. Every square submatrix of a Cauchy matrix is invertible, which is why any subset works.
package struct ErasureCode: Hashable, Sendable {
    /// The number of shards needed to restore a file, k. Shards 0 to k - 1 contain the file's own bytes.
    package let dataShards: Int
    /// The number of distinct shards, n.
    package let totalShards: Int

    /// - Throws: `invalidCode`, unless 1 ≤ `dataShards` ≤ `totalShards` ≤ 255.
    package init(dataShards: Int, totalShards: Int) throws(ArchiveError) {
        guard 1 <= dataShards, dataShards <= totalShards, totalShards <= 255 else {
            throw .invalidCode(dataShards: dataShards, totalShards: totalShards)
        }
        (self.dataShards, self.totalShards) = (dataShards, totalShards)
    }

    /// The rows of the generator that turn a stripe into these shards.
    func encoder(for indices: [Int]) -> FieldMatrix {
        var elements: [UInt8] = []
        for row in indices {
            for column in 0..<dataShards {
                elements.append(row >= dataShards ? gf_inv(UInt8(row ^ column)) : row == column ? 1 : 0)
            }
        }
        return FieldMatrix(elements: elements, columns: dataShards)
    }

    /// The matrix that turns `dataShards` distinct shards into the `missing` data shards.
    func decoder(from indices: [Int], missing: [Int]) -> FieldMatrix {
        var rows: [UInt8] = encoder(for: indices).elements
        var inverse: [UInt8] = rows
        let isInvertible: Bool =
            indices.count == dataShards && gf_invert_matrix(&rows, &inverse, Int32(dataShards)) == 0
        precondition(isInvertible, "any k distinct rows of the generator are independent")
        let elements: [UInt8] = missing.flatMap { inverse[$0 * dataShards..<($0 + 1) * dataShards] }
        return FieldMatrix(elements: elements, columns: dataShards)
    }
}

/// A matrix over GF(256) with at most 255 rows and columns.
struct FieldMatrix {
    let elements: [UInt8]
    let columns: Int

    /// Multiplies this matrix by `columns` cells of equal size, and returns one cell for each row.
    func applied(to cells: [UInt8]) -> [UInt8] {
        let rows: Int = elements.count / columns
        let length: Int = cells.count / columns
        guard rows > 0, length > 0 else { return [] }
        var matrix: [UInt8] = elements
        // ISA-L expands each coefficient to a table of 32 bytes.
        var tables = [UInt8](repeating: 0, count: 32 * matrix.count)
        ec_init_tables(Int32(columns), Int32(rows), &matrix, &tables)
        return Array(unsafeUninitializedCapacity: rows * length) { output, count in
            cells.withUnsafeBufferPointer { input in
                // ISA-L only reads the sources, but doesn't declare them const.
                var sources = (0..<columns).map {
                    UnsafeMutablePointer(mutating: input.baseAddress?.advanced(by: $0 * length))
                }
                var targets = (0..<rows).map { output.baseAddress?.advanced(by: $0 * length) }
                ec_encode_data(Int32(length), Int32(columns), Int32(rows), &tables, &sources, &targets)
            }
            count = rows * length
        }
    }
}
