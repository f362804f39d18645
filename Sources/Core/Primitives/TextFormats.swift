extension String {
    /// The text for an element or a quoted attribute of HTML or XML, with hidden characters as in `visible`.
    package var htmlEscaped: String {
        var escaped = ""
        for character in visible.unicodeScalars {
            switch character {
            case "&": escaped += "&amp;"
            case "<": escaped += "&lt;"
            case ">": escaped += "&gt;"
            case "\"": escaped += "&quot;"
            case "'": escaped += "&#39;"
            default: escaped.unicodeScalars.append(character)
            }
        }
        return escaped
    }

    /// The text as one word of a shell command, quoted only if necessary.
    package var shellQuoted: String {
        let isPlain = unicodeScalars.allSatisfy {
            Character($0).isLetter || Character($0).isNumber || "/._-+".unicodeScalars.contains($0)
        }
        guard isEmpty || !isPlain else { return self }
        return "'" + unicodeScalars.map { $0 == "'" ? "'\\''" : String($0) }.joined() + "'"
    }
}

/// Returns a number of bytes as text, such as `1.5 MB`.
package func formatSize(_ bytes: some BinaryInteger) -> String {
    guard bytes >= 1000 else { return "\(bytes) B" }
    let (unit, tenth): (String, UInt64) =
        bytes < 1_000_000 ? ("kB", 100) : bytes < 1_000_000_000 ? ("MB", 100_000) : ("GB", 100_000_000)
    let tenths = (UInt64(clamping: bytes) / (tenth / 2) + 1) / 2
    return "\(tenths / 10).\(tenths % 10) \(unit)"
}
