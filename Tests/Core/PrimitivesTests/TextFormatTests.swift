import StarlingPrimitives
import Testing

@Suite struct TextFormatTests {
    @Test func tables() {
        let rows = [["alpha", "1", "x"], ["b", "200", "yy"]]
        #expect(
            TextTable(["id", "n", "z"], rows: rows).lines == ["id       n   z", "alpha    1   x", "b      200  yy"])
        #expect(
            TextTable(["id", "n", "z"], rows: rows, leftAligned: 3).text
                == "id     n    z\nalpha  1    x\nb      200  yy")
    }

    /// A combining mark must not hide the character before it.
    @Test func html() { #expect("<\u{338}a>&\"'\n".htmlEscaped == "&lt;\u{338}a&gt;&amp;&quot;&#39;\\n") }

    @Test(arguments: [("/a/b-1.c", "/a/b-1.c"), ("", "''"), ("a $b", "'a $b'"), ("it'\u{301}s", "'it'\\''\u{301}s'")])
    func shellWords(_ text: String, _ word: String) { #expect(text.shellQuoted == word) }

    @Test(arguments: [
        (999, "999 B"), (1_049, "1.0 kB"), (1_050, "1.1 kB"), (16_777_216, "16.8 MB"), (UInt64.max, "18446744073.7 GB"),
    ])
    func sizes(_ bytes: UInt64, _ text: String) { #expect(formatSize(bytes) == text) }
}
