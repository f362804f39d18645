import StarlingPrimitives
import StarlingRLP
import Testing

@Suite("Numbers, arrays and structs as items")
struct RLPValueTests {
    private func expect<Value: RLPCodable & Equatable>(_ value: Value, is bytes: [UInt8]) throws {
        #expect(value.rlp == bytes)
        #expect(try Value(rlp: bytes) == value)
    }

    @Test(
        "lists that are written without moving their items are like others",
        arguments: [0, 1, 22, 23, 55, 56, 222, 223, 256, 70_000])
    func listsInPlace(count: Int) {
        let payload = [UInt8](repeating: 1, count: count)
        func written(_ body: (inout RLPWriter) -> Void) -> [UInt8] {
            var writer = RLPWriter(prefix: [9])
            body(&writer)
            return writer.bytes
        }
        let list = written { $0.list { $0.writeRaw(payload) } }
        #expect(written { $0.write(listOf: payload[...]) } == list)
        for guess in [0, count, 300, 1 << 17] {
            #expect(written { $0.list(ofAbout: guess) { $0.writeRaw(payload) } } == list)
        }
        for string in [0, 1, 32, 56].map({ [UInt8](repeating: 2, count: $0) }) {
            let pair = written { writer in
                string.withUnsafeBytes { string in payload.withUnsafeBytes { writer.write(pairOf: string, $0) } }
            }
            #expect(pair == written { $0.list { $0.writeRaw(written { $0.write(string) }.dropFirst() + payload) } })
        }
    }

    @Test func values() throws {
        try expect(UInt64(1024), is: [0x82, 4, 0])
        try expect(UInt8(0), is: [0x80])
        try expect(UInt256(128), is: [0x81, 0x80])
        try expect(true, is: [1])
        try expect(Address(), is: [0x94] + Address().bytes)
        try expect([1, 2] as [UInt8], is: [0x82, 1, 2])
        try expect([1, 2] as [UInt16], is: [0xc2, 1, 2])
        try expect([] as [UInt64], is: [0xc0])
        try expect([[], [7]] as [[UInt8]], is: [0xc2, 0x80, 7])
        #expect(throws: RLPError.integerOverflow) { try UInt8(rlp: [0x82, 4, 0]) }
        #expect(throws: RLPError.nonCanonicalInteger) { try UInt64(rlp: [0]) }
        #expect(throws: RLPError.expectedString) { try [UInt8](rlp: [0xc0]) }
    }

    private struct Pair: RLPStruct, Equatable {
        var number: UInt64 = 0
        var flags: [Bool] = []
        static var fields: RLPFields<Self> { RLPFields(\.number, \.flags) }
    }

    @Test func structs() throws {
        try expect(Pair(number: 5, flags: [true]), is: [0xc3, 5, 0xc1, 1])
        #expect(throws: RLPError.truncated) { try Pair(rlp: [0xc1, 5]) }
        #expect(throws: RLPError.trailingBytes) { try Pair(rlp: [0xc3, 5, 0xc0, 1]) }
    }
}
