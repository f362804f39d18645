import Testing

@testable import StarlingCommandSupport
@testable import StarlingCommands

@Suite("Files with options: the grammar")
struct TOMLReaderTests {
    /// A text, and its keys with their values and lines.
    private static let texts: [(String, [String])] = [
        ("", []), ("# only a comment", []),
        ("port = 30303", ["port 30303 1"]),
        ("port=1 # one\n\n  maxpeers\t=\t2  ", ["port 1 1", "maxpeers 2 3"]),
        ("[http]\nport = 1\n[ http . more ]\na = 2", ["http.port 1 2", "http.more.a 2 4"]),
        ("http.port = 1\nhttp.addr = 'x'", ["http.port 1 1", "http.addr \"x\" 2"]),
        ("\"http.port\" = 1\n'a b' = 2", ["http.port 1 1", "a b 2 2"]),
        ("http = { port = 1, addr = \"x\" }", ["http.port 1 1", "http.addr \"x\" 1"]), ("http = {}", []),
        ("a = [ 1, # one\n\n 'b' ,\n]\nc = 2", ["a [1, \"b\"] 1", "c 2 5"]), ("a = []", ["a [] 1"]),
        ("a = true\nb = false", ["a true 1", "b false 2"]),
        (
            "a = 30_000_000\nb = 0xff\nc = 0o17\nd = 0b11\ne = -1\nf = +1.5e3\ng = 0",
            [
                "a 30000000 1", "b 255 2", "c 15 3", "d 3 4", "e -1 5", "f 1.5e3 6", "g 0 7",
            ]
        ),
        (#"a = "tab\t \"x\" \\ \u00e9 \U0001F600""#, ["a \"tab\\u0009 \\\"x\\\" \\\\ é 😀\" 1"]),
        (#"a = 'C:\data'"#, [#"a "C:\\data" 1"#]),
        ("a = \"\"\"\nb\\\n   c\"\"\"\"\nd = '''\n'e'\n'''", ["a \"bc\\\"\" 1", "d \"'e'\\u000a\" 4"]),
    ]

    @Test(arguments: texts)
    func keysHaveValuesAndLines(_ text: String, _ expected: [String]) throws {
        let entries = try TOMLReader.read(Array(text.utf8))
        #expect(entries.map { "\($0.key.joined(separator: ".")) \($0.value.literal) \($0.line)" } == expected)
    }

    /// A text, the line that is wrong, and what the message says.
    private static let mistakes: [(String, Int, String)] = [
        ("\nport 5", 2, "= is missing"), ("port =", 1, "a value is missing"), ("= 5", 1, "a key is missing"),
        ("a = 1 b = 2", 1, "unexpected 'b'"), ("a = text", 1, "'text' is not a valid value; strings need quotes"),
        ("a = 012", 1, "not a valid value"), ("a = 1__0", 1, "not a valid value"),
        ("a = 2026-12-21", 1, "not a valid value"),
        ("a = \"x\nb = 1", 1, "closing quote"), ("\na = '''x\n\n", 2, "closing quote"),
        ("a = \"C:\\data\"", 1, "single quotes"),
        ("a = \"\\uD800\"", 1, "escape sequence"), ("a = [1,\n2", 1, "closing ]"), ("a = [1 2]", 1, "comma"),
        ("a = [[1]]", 1, "lists or tables"), ("a = {b = 1\n}", 1, "} is missing"), ("[a\nb = 1", 1, "closing ]"),
        ("[[a]]", 1, "arrays of tables"), ("a = 1\na = 2", 2, "already set in line 1"),
        ("[a]\n[b]\n[a]", 3, "already defined in line 1"),
        ("a = 1\n[a]\nb = 1", 2, "a has a value in line 1"), ("a = 1\na.b = 1", 2, "a has a value in line 1"),
        ("a.b = 1\n[a]\nc = 1", 2, "already defined in line 1"), ("a = {b = 1}\na.c = 1", 2, "a has a value"),
        ("a = 1\u{0}", 1, "control character"), ("é = 1", 1, "put it in quotes"),
        (String(repeating: "a = { ", count: 100_000), 1, "nested too deeply"),
    ]

    @Test(arguments: mistakes)
    func mistakesHaveTheirLine(_ text: String, _ line: Int, _ problem: String) {
        #expect { try TOMLReader.read(Array(text.utf8)) } throws: { error in
            let error = error as? TOMLError
            return error?.line == line && error?.problem.contains(problem) == true
        }
    }
}
