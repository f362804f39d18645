import StarlingEthCrypto
import StarlingPrimitives
import Testing

/// Known answers of the GCM specification (McGrew and Viega, appendix B, test cases 2 and 4), and of RFC 5869.
@Suite struct AES128GCMTests {
    private static func bytes(_ hex: String) throws -> [UInt8] { try #require([UInt8](hex: hex)) }

    @Test func anEmptyBlock() throws {
        let zero = [UInt8](repeating: 0, count: 16)
        let nonce = [UInt8](repeating: 0, count: 12)
        let sealed = AES128GCM.seal(zero, key: zero, nonce: nonce, authenticating: [])
        #expect(sealed == (try Self.bytes("0388dace60b6a392f328c2b971b2fe78ab6e47d42cec13bdf53a67b21257bddf")))
        #expect(AES128GCM.open(sealed, key: zero, nonce: nonce, authenticating: []) == zero)
    }

    @Test func withAuthenticatedData() throws {
        let key = try Self.bytes("feffe9928665731c6d6a8f9467308308")
        let nonce = try Self.bytes("cafebabefacedbaddecaf888")
        let data = try Self.bytes("feedfacedeadbeeffeedfacedeadbeefabaddad2")
        let plaintext = try Self.bytes(
            "d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a721c3c0c95956809532fcf0e2449a6b525"
                + "b16aedf5aa0de657ba637b39")
        let sealed = AES128GCM.seal(plaintext, key: key, nonce: nonce, authenticating: data)
        let expected = try Self.bytes(
            "42831ec2217774244b7221b784d0d49ce3aa212f2c02a4e035c17e2329aca12e21d514b25466931c7d8f6a5aac84aa05"
                + "1ba30b396a0aac973d58e0915bc94fbc3221a5db94fae95ae7121a47")
        #expect(sealed == expected)
        #expect(AES128GCM.open(sealed, key: key, nonce: nonce, authenticating: data) == plaintext)
        #expect(AES128GCM.open(sealed, key: key, nonce: nonce, authenticating: data + [0]) == nil)
        for index in sealed.indices {
            var damaged = sealed
            damaged[index] ^= 1
            #expect(AES128GCM.open(damaged, key: key, nonce: nonce, authenticating: data) == nil)
        }
        for count in 0..<16 {
            #expect(AES128GCM.open(sealed.prefix(count), key: key, nonce: nonce, authenticating: data) == nil)
        }
    }

    @Test func keyDerivation() throws {
        let derived = HKDFSHA256.derive(
            [UInt8](repeating: 0x0b, count: 22), salt: (0...12).map { $0 }, info: (0xf0...0xf9).map { $0 }, count: 42)
        #expect(
            derived
                == (try Self.bytes(
                    "3cb25f25faacd57a90434f64d0362f2a2d2d0a90cf1a5a4c5db02d56ecc4c5bf34007208d5b887185865")))
    }

    /// One value decrypts messages of several keys, after a false one too, and so does a copy of it.
    @Test func manyMessages() {
        var ciphers = [AES128GCM()]
        for round in 0..<20 as Range<UInt8> {
            let (key, nonce) = ([UInt8](repeating: round, count: 16), [UInt8](repeating: round, count: 12))
            let (plaintext, data) = ([UInt8](0..<round), [UInt8](0..<(round % 3)))
            let sealed = AES128GCM.seal(plaintext, key: key, nonce: nonce, authenticating: data)
            if round == 10 { ciphers.append(ciphers[0]) }
            for index in ciphers.indices {
                for isDamaged in [true, false] {
                    var bytes = sealed
                    if isDamaged { bytes[0] ^= 1 }
                    let isAuthentic = nonce.withUnsafeBytes { nonce in
                        data.withUnsafeBytes {
                            ciphers[index].open(&bytes, key: key, nonce: nonce, authenticating: $0)
                        }
                    }
                    #expect(isAuthentic != isDamaged && (isDamaged || bytes == plaintext))
                }
            }
        }
    }

    @Test func aMaskIsTheStreamOfACounter() {
        let key = [UInt8](0..<16)
        var mask = AESMask(key: key)
        for round in 0..<5 as Range<UInt8> {
            let iv = [UInt8](repeating: round, count: 16)
            var bytes = [UInt8](repeating: 7, count: 50)
            var expected = bytes
            var stream = AESCTR(key: key, iv: iv)
            expected.withUnsafeMutableBytes { stream.apply($0) }
            iv.withUnsafeBytes { mask.begin(iv: $0) }
            bytes.withUnsafeMutableBytes { bytes in
                mask.apply(UnsafeMutableRawBufferPointer(rebasing: bytes[..<23]))
                mask.apply(UnsafeMutableRawBufferPointer(rebasing: bytes[23...]))
            }
            #expect(bytes == expected)
        }
    }
}
