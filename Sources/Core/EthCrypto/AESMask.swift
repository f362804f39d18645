import CLibCrypto

/// AES-128 in counter mode with one key for many short messages, each of which has its own counter block: the masking of
/// discv5.
package struct AESMask: Sendable {
    private var context: CipherContext

    /// The mask with `key`, 16 bytes. Another length traps.
    package init(key: [UInt8]) {
        precondition(key.count == 16, "the key of a mask has 16 bytes")
        context = CipherContext(BlockCipher.aes128CTR, key: key)
    }

    /// Begins a message: the keystream starts at the counter block `iv`, 16 bytes. Another length traps.
    package mutating func begin(iv: UnsafeRawBufferPointer) {
        precondition(iv.count == 16, "the counter block of AES has 16 bytes")
        let start = iv.assumingMemoryBound(to: UInt8.self).baseAddress
        let isReady = EVP_EncryptInit_ex2(context.use(), nil, nil, start, nil) == 1
        precondition(isReady, "a cipher with a key takes a counter block")
    }

    /// XORs `bytes` in place with the next bytes of the message's keystream.
    package mutating func apply(_ bytes: UnsafeMutableRawBufferPointer) { BlockCipher.update(context.use(), bytes) }
}
