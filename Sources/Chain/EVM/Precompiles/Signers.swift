import StarlingEthCrypto
import StarlingPrimitives

/// The signature precompiles. An invalid signature yields empty output, not an error.
enum Signers {
    /// ECRECOVER: returns the signer's address for `hash | v | r | s` (Yellow Paper, appendix E).
    static func recover(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        let input = PrecompileInput(input)
        let v = UInt256(bigEndian: input[word: 32])
        guard v == 27 || v == 28 else { return [] }
        let signature = Signature(r: input[word: 64], s: input[word: 96], recoveryID: v == 27 ? 0 : 1)
        guard let key = try? signature.recover(input[word: 0]) else { return [] }
        return [UInt8](repeating: 0, count: 12) + key.address.bytes
    }

    /// P256VERIFY: returns 1 if `hash | r | s | x | y` is a valid signature (EIP-7951).
    static func verifyP256(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        guard input.count == 160 else { return [] }
        let input = PrecompileInput(input)
        let isValid = P256.verify(
            input[word: 0], r: input[word: 32], s: input[word: 64], x: input[word: 96], y: input[word: 128])
        return isValid ? Precompile.word(1) : []
    }
}
