import CLibCrypto

/// Functions that derive a 32-byte key from a password.
package enum PasswordKey {
    /// PBKDF2 with HMAC-SHA256 (RFC 8018). `iterations` must be 1 to `Int32.max`.
    package static func pbkdf2(_ password: [UInt8], salt: [UInt8], iterations: Int, count: Int = 32) -> [UInt8] {
        var key = [UInt8](repeating: 0, count: count)
        let status = PKCS5_PBKDF2_HMAC(
            password.map { CChar(truncatingIfNeeded: $0) }, Int32(password.count), salt, Int32(salt.count),
            Int32(iterations), EVP_sha256(), Int32(count), &key)
        precondition(status == 1, "OpenSSL has PBKDF2 with SHA-256")
        return key
    }

    /// scrypt (RFC 7914). `n` must be a power of two, and `r` and `p` positive.
    ///
    /// OpenSSL's implementation refuses n = 2^18 with r = 1, which Ethereum keystores use.
    ///
    /// - Complexity: O(n r p), with 128 n r bytes of memory.
    package static func scrypt(_ password: [UInt8], salt: [UInt8], n: Int, r: Int, p: Int) -> [UInt8] {
        let width = 32 * r
        var bytes = pbkdf2(password, salt: salt, iterations: 1, count: 4 * width * p)
        // The n rows of ROMix, then its current block, then a temporary one.
        let table = UnsafeMutablePointer<UInt32>.allocate(capacity: (n + 2) * width)
        table.initialize(repeating: 0, count: (n + 2) * width)
        defer { table.deallocate() }
        let block = table + n * width
        let mixed = block + width
        for start in stride(from: 0, to: bytes.count, by: 4 * width) {
            for word in 0..<width {
                table[word] = bytes[(start + 4 * word)...].prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
            }
            for row in 0..<n { blockMix(table + row * width, into: table + (row + 1) * width, r: r) }
            for _ in 0..<n {
                let row = table + (Int(block[width - 16]) & (n - 1)) * width
                for word in 0..<width { mixed[word] = block[word] ^ row[word] }
                blockMix(mixed, into: block, r: r)
            }
            for index in 0..<4 * width {
                bytes[start + index] = UInt8(truncatingIfNeeded: block[index / 4] >> UInt32(index % 4 * 8))
            }
        }
        return pbkdf2(password, salt: bytes, iterations: 1)
    }

    private static func blockMix(_ input: UnsafePointer<UInt32>, into output: UnsafeMutablePointer<UInt32>, r: Int) {
        var previous = input + (2 * r - 1) * 16
        for index in 0..<2 * r {
            let source = input + index * 16
            let target = output + (index / 2 + index % 2 * r) * 16
            for word in 0..<16 { target[word] = previous[word] ^ source[word] }
            salsaRounds(target)
            for word in 0..<16 { target[word] &+= previous[word] ^ source[word] }
            previous = UnsafePointer(target)
        }
    }

    /// The eight rounds of Salsa20/8, on 16 words.
    private static func salsaRounds(_ x: UnsafeMutablePointer<UInt32>) {
        func rotated(_ word: UInt32, _ bits: UInt32) -> UInt32 { word &<< bits | word &>> (32 &- bits) }
        @inline(__always)
        func quarterRound(_ a: Int, _ b: Int, _ c: Int, _ d: Int) {
            x[b] ^= rotated(x[a] &+ x[d], 7)
            x[c] ^= rotated(x[b] &+ x[a], 9)
            x[d] ^= rotated(x[c] &+ x[b], 13)
            x[a] ^= rotated(x[d] &+ x[c], 18)
        }
        for _ in 0..<4 {
            quarterRound(0, 4, 8, 12)
            quarterRound(5, 9, 13, 1)
            quarterRound(10, 14, 2, 6)
            quarterRound(15, 3, 7, 11)
            quarterRound(0, 1, 2, 3)
            quarterRound(5, 6, 7, 4)
            quarterRound(10, 11, 8, 9)
            quarterRound(15, 12, 13, 14)
        }
    }
}
