/// The checksum of snappy's frames: CRC-32C (Castagnoli, RFC 3720), eight bytes at a time.
enum CRC32C {
    private static let tables: [UInt32] = {
        var tables = [UInt32](repeating: 0, count: 8 * 256)
        for byte in 0..<256 {
            var sum = UInt32(byte)
            for _ in 0..<8 { sum = sum & 1 == 1 ? sum >> 1 ^ 0x82f6_3b78 : sum >> 1 }
            tables[byte] = sum
        }
        for index in 256..<tables.count {
            let last = tables[index - 256]
            tables[index] = last >> 8 ^ tables[Int(last & 0xff)]
        }
        return tables
    }()

    static func sum(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
        tables.withUnsafeBufferPointer { tables in
            var sum = ~UInt32(0)
            var index = 0
            while index + 8 <= bytes.count {
                let word =
                    UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: index, as: UInt64.self)) ^ UInt64(sum)
                sum = 0
                for place in 0..<8 {
                    sum ^= tables[(7 - place) << 8 | Int(truncatingIfNeeded: word >> (8 * UInt64(place)) & 0xff)]
                }
                index += 8
            }
            while index < bytes.count {
                sum = sum >> 8 ^ tables[Int(truncatingIfNeeded: (sum ^ UInt32(bytes[index])) & 0xff)]
                index += 1
            }
            return ~sum
        }
    }

    /// Returns the masked checksum that frames store (framing_format.txt, section 3). Masking matters for data that
    /// itself contains checksums.
    static func masked(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
        let sum = sum(bytes)
        return (sum >> 15 | sum << 17) &+ 0xa282_ead8
    }
}
