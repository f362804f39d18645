import StarlingJSONRPC
import Testing

@testable import StarlingHTTP
@testable import StarlingNodeRPC

@Suite("JSON values one after another")
struct JSONSequenceTests {
    static let values = [
        #"{"a":"}{\"]\\"}"#, "[]", #"[{"b":[1,{"c":null}]},"["]"#, #"{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}"#,
    ]

    /// Each value is found at its last byte, in pieces of any size, with or without white space between them.
    @Test(arguments: [1, 2, 3, 7, 1000], ["", "\n", " \r\n\t"])
    func pieces(_ size: Int, _ space: String) throws {
        let text = Array((space + Self.values.joined(separator: space) + space).utf8)
        var sequence = JSONSequence(maxBytes: 100)
        var found: [String] = []
        for start in stride(from: 0, to: text.count, by: size) {
            sequence.append(text[start..<min(text.count, start + size)])
            while let value = try sequence.next() { found.append(String(decoding: value, as: UTF8.self)) }
        }
        #expect(found == Self.values)
        #expect(sequence.heldBytes == 0)
    }

    @Test(arguments: ["1", "x{}", "}", "\"a\"", "{}]"]) func whatIsNoValue(_ text: String) throws {
        var sequence = JSONSequence(maxBytes: 100)
        sequence.append(text.utf8)
        #expect(throws: JSONSequence.Fault.noValue) { while try sequence.next() != nil {} }
    }

    @Test func whatIsTooLarge() throws {
        for text in ["[" + String(repeating: " ", count: 100), "[" + String(repeating: " ", count: 99) + "]"] {
            var sequence = JSONSequence(maxBytes: 100)
            sequence.append(text.utf8)
            #expect(throws: JSONSequence.Fault.tooLarge) { try sequence.next() }
        }
    }
}
