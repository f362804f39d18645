/// Hexadecimal text.
public enum Hex {
    /// Encodes bytes as two lower-case digits each, without a prefix.
    @inlinable
    public static func encode(_ bytes: some Collection<UInt8>) -> String {
        String(unsafeUninitializedCapacity: bytes.count * 2) { text in
            var at = 0
            for byte in bytes {
                text[at] = digit(byte >> 4)
                text[at + 1] = digit(byte & 15)
                at += 2
            }
            return at
        }
    }

    @inlinable @inline(__always)
    static func digit(_ nibble: UInt8) -> UInt8 { nibble < 10 ? 0x30 + nibble : 0x57 + nibble }

    /// Decodes hexadecimal UTF-8 text, with or without `0x`; nil for an odd number of digits or an invalid character.
    package static func decode(_ text: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
        let digits = UnsafeBufferPointer(rebasing: text.dropFirst(text.starts(with: "0x".utf8) ? 2 : 0))
        guard digits.count.isMultiple(of: 2) else { return nil }
        var all: UInt8 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: digits.count / 2) { bytes, count in
            count = digits.count / 2
            for index in 0..<count {
                let (high, low) = (values[Int(digits[2 * index])], values[Int(digits[2 * index + 1])])
                all |= high | low
                bytes[index] = high << 4 | low
            }
        }
        return all < 16 ? bytes : nil
    }

    /// A lookup table for `value`, with 255 for invalid characters. Digits and letters alternate unpredictably, so a
    /// branch would be mispredicted.
    private static let values = (0...255).map { value($0) ?? 255 }

    /// The value of a digit, 0 ... 15; nil for any other character.
    @inline(__always)
    static func value(_ character: UInt8) -> UInt8? {
        switch character {
        case 0x30...0x39: character - 0x30
        case 0x41...0x46: character - 0x37
        case 0x61...0x66: character - 0x57
        default: nil
        }
    }
}

extension Array where Element == UInt8 {
    /// Decodes hexadecimal, with or without `0x`; nil for an odd number of digits or an invalid character.
    public init?(hex: some StringProtocol) {
        var text = Substring(hex)
        guard let bytes = text.withUTF8(Hex.decode) else { return nil }
        self = bytes
    }
}
