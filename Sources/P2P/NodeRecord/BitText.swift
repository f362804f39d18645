/// Bytes as text without padding, with five or six bits in each character (RFC 4648).
package struct BitText: Sendable {
    /// Base64 with the URL alphabet, for node records.
    package static let base64URL = BitText("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_")
    /// Base32, for the names and keys of node lists in DNS (EIP-1459). Lower case counts as upper case, because name servers
    /// may change it.
    package static let base32 = BitText("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", isCaseSensitive: false)

    private static let invalid: UInt8 = 255

    private let alphabet: [UInt8]
    /// The value of each ASCII character, or `invalid`.
    private let values: [UInt8]
    private let bitsPerCharacter: Int

    private init(_ alphabet: String, isCaseSensitive: Bool = true) {
        self.alphabet = Array(alphabet.utf8)
        bitsPerCharacter = self.alphabet.count.trailingZeroBitCount
        var values = [UInt8](repeating: Self.invalid, count: 128)
        for (value, character) in self.alphabet.enumerated() {
            values[Int(character)] = UInt8(value)
            if !isCaseSensitive, character >= UInt8(ascii: "A") { values[Int(character) + 32] = UInt8(value) }
        }
        self.values = values
    }

    /// The text of some bytes.
    package func encode(_ bytes: some Collection<UInt8>) -> String {
        var text: [UInt8] = []
        text.reserveCapacity((bytes.count * 8 + bitsPerCharacter - 1) / bitsPerCharacter)
        var pending = 0
        var bits = 0
        for byte in bytes {
            pending = (pending << 8 | Int(byte)) & 0xffff
            bits += 8
            while bits >= bitsPerCharacter {
                bits -= bitsPerCharacter
                text.append(alphabet[pending >> bits & (alphabet.count - 1)])
            }
        }
        if bits > 0 { text.append(alphabet[pending << (bitsPerCharacter - bits) & (alphabet.count - 1)]) }
        return String(decoding: text, as: UTF8.self)
    }

    /// The bytes of a text; nil for another character (padding included), an impossible length, or non-zero unused bits: so
    /// bytes have exactly one text, apart from the case of letters.
    package func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
        // A last character without a bit that belongs to a byte is one too many.
        guard text.count * bitsPerCharacter % 8 < bitsPerCharacter else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count * bitsPerCharacter / 8)
        var pending = 0
        var bits = 0
        for character in text {
            guard character < 128, values[Int(character)] != Self.invalid else { return nil }
            pending = (pending << bitsPerCharacter | Int(values[Int(character)])) & 0xffff
            bits += bitsPerCharacter
            if bits >= 8 {
                bits -= 8
                bytes.append(UInt8(truncatingIfNeeded: pending >> bits))
            }
        }
        return pending & (1 << bits - 1) == 0 ? bytes : nil
    }
}
