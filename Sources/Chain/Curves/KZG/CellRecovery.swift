/// Recovers blobs from any 64 of their 128 cells (EIP-7594).
///
/// Write the blob's polynomial as the sum of x^j Q_j(x^64), for j below 64. The points of a cell share x^64, so the cell gives one
/// value of each Q_j. Their degree is below 64, so 64 cells determine them, and with them all other cells.
package struct CellRecovery: Sendable {
    private typealias Scalar = BLS12381.Scalar

    private static let size: Int = 64
    /// For each cell, the factor from the 64th roots of unity to its points.
    private static let shifts: [Scalar] = {
        let roots = RootsOfUnity.powers(of: .rootOfUnity(exponent: 13), count: 2 * size)
        return roots.indices.map { roots[RootsOfUnity.reversed($0, bits: 7)] }
    }()

    private let indices: [Int]
    /// For each missing cell of the first half, the Lagrange weights of the known cells.
    private var weights: [Int: [Scalar]] = [:]

    /// Returns nil unless these are the indices of 64 different cells.
    package init?(indices: [Int]) {
        guard indices.count == Self.size, Set(indices).count == Self.size,
            indices.allSatisfy(Self.shifts.indices.contains)
        else { return nil }
        self.indices = indices
        let points = Self.shifts.map { shift in (0..<6).reduce(shift) { power, _ in power * power } }
        let spreads = indices.map { own in
            indices.reduce(Scalar.one) { $1 == own ? $0 : $0 * (points[own] - points[$1]) }
        }
        for missing in 0..<Self.size where !indices.contains(missing) {
            let distances = indices.map { points[missing] - points[$0] }
            let product = distances.reduce(Scalar.one) { $0 * $1 }
            weights[missing] = Scalar.inverses(zip(distances, spreads).map { $0 * $1 }).map { $0 * product }
        }
    }

    /// Returns the blob; nil if a cell has the wrong length, or an element isn't below the group order.
    ///
    /// - Parameter cells: one for each of the indices, in their order.
    package func blob(from cells: [ArraySlice<UInt8>]) -> [UInt8]? {
        guard cells.count == Self.size, cells.allSatisfy({ $0.count == 32 * Self.size }) else { return nil }
        var known: [[Scalar]] = []
        for (index, cell) in zip(indices, cells) where !weights.isEmpty {
            var values = stride(from: 0, to: cell.count, by: 32).compactMap { Scalar(cell.dropFirst($0).prefix(32)) }
            guard values.count == Self.size else { return nil }
            RootsOfUnity.interpolate(&values)
            known.append(Self.scaled(values, byPowersOf: Self.shifts[index].inverse))
        }
        return (0..<Self.size).flatMap { index -> [UInt8] in
            if let position = indices.firstIndex(of: index) { return Array(cells[position]) }
            var values = [Scalar](repeating: .zero, count: Self.size)
            for (weight, row) in zip(weights[index] ?? [], known) {
                for column in values.indices { values[column] = values[column] + weight * row[column] }
            }
            values = Self.scaled(values, byPowersOf: Self.shifts[index])
            RootsOfUnity.evaluate(&values)
            return values.flatMap(\.bytes)
        }
    }

    private static func scaled(_ values: [Scalar], byPowersOf x: Scalar) -> [Scalar] {
        zip(values, RootsOfUnity.powers(of: x, count: values.count)).map { $0 * $1 }
    }
}
