/// Columns of text below their titles, two spaces apart. Every row has one cell for each title.
package struct TextTable {
    private var rows: [[String]]
    private let leftAligned: Int

    /// - Parameter leftAligned: the number of leading columns that are left-aligned. The others are right-aligned.
    package init(_ titles: [String], rows: [[String]] = [], leftAligned: Int = 1) {
        self.rows = [titles] + rows
        self.leftAligned = leftAligned
    }

    package mutating func append(_ row: [String]) { rows.append(row) }

    package var lines: [String] {
        let widths = rows[0].indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            widths.indices.map { column in
                let space = String(repeating: " ", count: widths[column] - row[column].count)
                guard column < leftAligned else { return space + row[column] }
                return column == widths.count - 1 ? row[column] : row[column] + space
            }.joined(separator: "  ")
        }
    }

    package var text: String { lines.joined(separator: "\n") }
}
