extension Unicode.Scalar {
    /// Whether a terminal, browser or editor would interpret or hide the character instead of displaying it: control
    /// characters, direction marks, line separators, zero-width characters, and private-use or unassigned code points.
    package var isHidden: Bool {
        if isASCII { return value < 0x20 || value == 0x7f }
        return switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .privateUse, .unassigned: true
        default: properties.isDefaultIgnorableCodePoint
        }
    }
}

/// Escaping of untrusted text for display, so that it can't inject terminal commands or hide content. All output that
/// may contain such text must use it.
extension String {
    /// The text on one line, with hidden characters written as `\n` or `\u{202e}`.
    package var visible: String {
        replacingHidden { $0 == "\n" ? "\\n" : "\\u{\(String($0.value, radix: 16))}" }
    }

    /// As `visible`, but the text keeps its lines.
    package var visibleLines: String {
        replacingHidden { $0 == "\n" ? "\n" : "\\u{\(String($0.value, radix: 16))}" }
    }

    /// As `visible`, but for JSON text: hidden characters become JSON escapes such as `\u202e`. Whitespace between
    /// values is kept.
    package var visibleJSON: String {
        replacingHidden { scalar in
            if ["\n", "\r", "\t"].contains(scalar) { return String(scalar) }
            return UTF16.encode(scalar)?.map { unit in
                let digits = String(unit, radix: 16)
                return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            }.joined() ?? ""
        }
    }

    private func replacingHidden(_ replacement: (Unicode.Scalar) -> String) -> String {
        // Nearly all text is plain.
        guard utf8.contains(where: { !(0x20..<0x7f).contains($0) }) else { return self }
        var text = ""
        for scalar in unicodeScalars {
            if scalar.isHidden { text += replacement(scalar) } else { text.unicodeScalars.append(scalar) }
        }
        return text
    }
}
