/// Tracks the keys and tables of a file, because TOML forbids defining one twice, or extending a table elsewhere.
struct TOMLNames {
    private enum Kind: Equatable {
        case value
        /// `[a.b]`.
        case table
        /// The table `a` that `[a.b]` implies. `[a]` may still follow.
        case parent
        /// The table `a` that `a.b = 1` implies. Only the same section may extend it.
        case dotted(section: Int)
    }

    private var places: [[String]: (kind: Kind, line: Int)] = [:]

    /// Adds `[a.b]`.
    mutating func addTable(_ key: [String], line: Int) throws(TOMLError) {
        for count in 1..<key.count {
            let parent = Array(key.prefix(count))
            if let place = places[parent] {
                if place.kind == .value { throw Self.valueAsTable(parent, of: place.line, line) }
            } else {
                places[parent] = (.parent, line)
            }
        }
        if let place = places[key], place.kind != .parent {
            guard place.kind != .value else { throw Self.valueAsTable(key, of: place.line, line) }
            throw TOMLError(
                line: line,
                problem: "the table [\(Self.text(key))] is already defined in line \(place.line); move its keys there")
        }
        places[key] = (.table, line)
    }

    /// Adds the key of a value.
    ///
    /// - Parameters:
    ///   - depth: the number of the key's parts that name its table.
    ///   - section: the number of the table in the file.
    mutating func addValue(_ key: [String], depth: Int, section: Int, line: Int) throws(TOMLError) {
        for count in depth + 1..<max(key.count, depth + 1) {
            let parent = Array(key.prefix(count))
            guard let place = places[parent] else {
                places[parent] = (.dotted(section: section), line)
                continue
            }
            if place.kind == .value { throw Self.valueAsTable(parent, of: place.line, line) }
            guard place.kind == .dotted(section: section) else {
                throw TOMLError(
                    line: line,
                    problem:
                        "the table \(Self.text(parent)) is already defined in line \(place.line); move its keys there")
            }
        }
        if let place = places[key] {
            throw TOMLError(
                line: line, problem: "\(Self.text(key)) is already set in line \(place.line); remove one of them")
        }
        places[key] = (.value, line)
    }

    private static func text(_ key: [String]) -> String { key.joined(separator: ".") }

    private static func valueAsTable(_ key: [String], of first: Int, _ line: Int) -> TOMLError {
        TOMLError(
            line: line, problem: "\(text(key)) has a value in line \(first), so it can't be a table too",
            tableWithValue: key)
    }
}
