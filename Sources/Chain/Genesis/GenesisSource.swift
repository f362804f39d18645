import StarlingJSONText

/// The text of a genesis file or state dump, which can convert byte offsets to lines and columns.
struct GenesisSource {
    /// `GenesisField` checks for repeated keys, because only its callers know which keys are settings.
    static let options: JSONReader.Options = JSONReader.Options(maxValues: .max)

    let file: String
    let text: [UInt8]

    /// - Complexity: O(offset).
    func position(of offset: Int) -> FilePosition {
        let before = text[..<min(offset, text.count)]
        let lineStart = before.lastIndex(of: 0x0a).map { $0 + 1 } ?? 0
        // Only the first byte of each UTF-8 character is counted.
        let column = before[lineStart...].count { $0 & 0xc0 != 0x80 }
        return FilePosition(file: file, line: before.count { $0 == 0x0a } + 1, column: column + 1)
    }

    func error(_ error: JSONError) -> GenesisFileError {
        let at: FilePosition = position(of: error.offset)
        return switch error.reason {
        case .expected(let token): .notJSON(at: at, expected: token)
        case .trailingText: .notJSON(at: at, expected: "the end of the file")
        case .tooDeep: .notJSON(at: at, expected: "at most \(Self.options.maxDepth) levels of nesting")
        case .malformed, .tooManyValues, .cancelled, .duplicateKey: .notJSON(at: at, expected: "valid JSON")
        }
    }
}
