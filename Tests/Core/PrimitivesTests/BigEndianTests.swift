import StarlingPrimitives
import Testing

@Suite struct BigEndianTests {
    @Test func readsTheMostSignificantByteFirst() {
        let bytes: [UInt8] = [0xff, 1, 2, 3, 4]
        #expect(UInt32(bigEndianBytes: bytes[1...]) == 0x0102_0304)
        #expect(Int(bigEndianBytes: bytes.prefix(2)) == 0xff01)
        #expect(UInt64(bigEndianBytes: bytes.prefix(0)) == 0)
    }

    @Test func overflowTruncates() {
        #expect(UInt16(bigEndianBytes: [1, 2, 3]) == 0x0203)
        #expect(Int16(bigEndianBytes: [0xff, 0xfe]) == -2)
    }
}
