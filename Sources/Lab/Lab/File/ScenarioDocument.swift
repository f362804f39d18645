import StarlingJSONText

/// A parsed scenario file, which can convert byte offsets to lines and columns.
struct ScenarioDocument {
    private static let options: JSONReader.Options = JSONReader.Options(
        syntax: .json5, maxDepth: 32, maxValues: .max, duplicateKeys: .rejected)

    let root: LocatedJSON
    /// The byte offset at which each line starts.
    private let lineStarts: [Int]

    /// Parses JSON5 text. Errors refer to it as `file`.
    init(_ bytes: [UInt8], file: String) throws(ScenarioError) {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw ScenarioError("\(file) isn't valid UTF-8; save the scenario file as UTF-8")
        }
        // The first line starts after the byte order mark, if there is one.
        var lineStarts: [Int] = [text.unicodeScalars.first == "\u{feff}" ? 3 : 0]
        var offset: Int = 0
        for character in text {
            offset += character.utf8.count
            if character.isNewline { lineStarts.append(offset) }
        }
        self.lineStarts = lineStarts
        do throws(JSONError) {
            root = try JSONReader.read(file: bytes, options: Self.options)
        } catch {
            let starts: ArraySlice<Int> = lineStarts.prefix { $0 <= error.offset }
            let column: Int = String(decoding: bytes[(starts.last ?? 0)..<error.offset], as: UTF8.self).count + 1
            let found: Character? = String(decoding: bytes[error.offset...], as: UTF8.self).first
            throw ScenarioError("\(file), line \(starts.count), column \(column): \(Self.message(error, found: found))")
        }
    }

    /// The keys of the top two levels, such as `network` and `network.loss`.
    var keyPaths: Set<String> {
        let paths: [[String]]? = root.mapMembers { name, value in
            [name] + (value.mapMembers { key, _ in name + "." + key } ?? [])
        }
        return Set((paths ?? []).joined())
    }

    /// Returns the line on which a value starts, counting from 1.
    func line(of value: LocatedJSON) -> Int {
        let offset: Int = value.offset
        return lineStarts.firstIndex { $0 > offset } ?? lineStarts.count
    }

    private static func message(_ error: JSONError, found: Character?) -> String {
        switch error.reason {
        case .expected(let token):
            let found: String = found.map { $0.isNewline ? "the end of the line" : "'\($0)'" } ?? "the end of the file"
            return "expected \(token); found \(found)"
        case .malformed(let message): return message
        case .trailingText: return "unexpected text after the end of the document"
        case .duplicateKey(let key, _): return "duplicate key '\(key)'"
        case .tooDeep: return "brackets are nested too deeply"
        case .tooManyValues: return "the file has too many values"
        case .cancelled: return error.description
        }
    }
}
