import StarlingPrimitives
import Testing

@Suite("Text from strangers is shown, not obeyed")
struct VisibleTextTests {
    /// A colour, the start of a window's title, a direction override, an isolate, a space without a width, a separator of
    /// lines, a soft hyphen, a tag, a byte-order mark.
    private static let hidden: [Unicode.Scalar] = [
        "\u{1b}", "\u{9d}", "\u{7f}", "\r", "\u{202e}", "\u{2066}", "\u{200b}", "\u{2028}", "\u{ad}", "\u{e0041}",
        "\u{feff}", "\u{0}",
    ]

    @Test(arguments: hidden)
    func hiddenCharactersAreWritten(_ scalar: Unicode.Scalar) {
        let number = "a\\u{\(String(scalar.value, radix: 16))}b"
        #expect("a\(scalar)b".visible == number && "a\(scalar)b".visibleLines == number)
    }

    @Test(arguments: ["", "plain text ~", "kühl, Größe 5 €", "名前 имя שם اسم", "🦢 e\u{301}"])
    func everythingElseStays(_ text: String) {
        #expect(text.visible == text && text.visibleLines == text && text.visibleJSON == text)
    }

    @Test func linesStayWhereTheyAreMeant() {
        #expect("a\nb\u{8}".visible == "a\\nb\\u{8}")
        #expect("a\nb\u{8}".visibleLines == "a\nb\\u{8}")
        #expect("{\n\"a\": \"\u{202e}\u{e0041}\"}".visibleJSON == "{\n\"a\": \"\\u202e\\udb40\\udc41\"}")
    }
}
