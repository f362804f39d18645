import StarlingJSONRPC
import StarlingNodeRPC
import Testing

@Suite("Reading the members of a request's objects")
struct ObjectReaderTests {
    @Test("a repeated name is listed once, with its last value", arguments: [3, 100])
    func repeatedNames(count: Int) throws {
        let members = (0..<2 * count).map { JSON.Member("name\($0 % count)", .number("\($0)")) }
        let object = try ObjectReader(.object(members), "an object")
        #expect(object.names == (0..<count).map { "name\($0)" })
        #expect(object["name1"] == .number("\(count + 1)") && object["other"] == nil)
    }

    @Test("a string has at most 30 consecutive combining marks", arguments: ["\u{301}", #"\u0316"#, "\u{1d165}"])
    func combiningMarks(_ mark: String) throws {
        func read(_ text: String) throws -> JSON { try JSONReader.read(Array("\"\(text)\"".utf8)) }
        let longest = "a" + String(repeating: mark, count: 30)
        #expect(try read(longest + longest).string?.unicodeScalars.count == 62)
        #expect(throws: JSONError.self) { try read(longest + mark) }
    }
}
