import Primitives
import RLP
import Testing

@Suite("Numbers, arrays and structs as items")
struct RLPValueTests {
    private func expect<Value: RLPCodable & Equatable>(_ value: Value, is bytes: [UInt8]) throws {
        #expect(value.rlp == bytes)
        #expect(try Value(rlp: bytes) == value)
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
