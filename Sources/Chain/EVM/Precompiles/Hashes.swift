import StarlingEthCrypto
import StarlingPrimitives

/// The hash precompiles (Yellow Paper, appendix E).
enum Hashes {
    static func sha256(_ input: UnsafeRawBufferPointer) -> [UInt8]? { SHA256.hash(input).bytes }

    static func ripemd160(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        [UInt8](repeating: 0, count: 12) + RIPEMD160.hash(input)
    }
}
