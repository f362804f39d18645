extension Unicode.Scalar {
    /// Whether a terminal, a page or an editor would obey or hide the character in place of showing it: control characters,
    /// direction marks, separators of lines, characters without a width, and what no font has.
    package var isHidden: Bool {
        if isASCII { return value < 0x20 || value == 0x7f }
        return switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator, .surrogate, .privateUse, .unassigned: true
        default: properties.isDefaultIgnorableCodePoint
        }
    }
}

/// Text from strangers is shown, not obeyed: every output of the programs goes through here.
extension String {
    /// The text on one line, with hidden characters written as `\n` or `\u{202e}`.
    package var visible: String {
        replacingHidden { $0 == "\n" ? "\\n" : "\\u{\(String($0.value, radix: 16))}" }
    }

    /// As `visible`, but the text keeps its lines.
    package var visibleLines: String {
        replacingHidden { $0 == "\n" ? "\n" : "\\u{\(String($0.value, radix: 16))}" }
    }

    /// For a text that is JSON: hidden characters within its strings are written as JSON writes them, `\u202e`. White space
    /// between values stays.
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
