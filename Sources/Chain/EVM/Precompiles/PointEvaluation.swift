import StarlingBlocks
import StarlingCurves
import StarlingPrimitives

/// The KZG point evaluation precompile: verifies the value of a blob's polynomial at a point (EIP-4844).
///
///     versioned hash | point | value | commitment (48 bytes) | proof (48)
enum PointEvaluation {
    static func run(_ input: UnsafeRawBufferPointer) -> [UInt8]? {
        guard input.count == 192 else { return nil }
        let (hash, point, value) = (input[..<32], input[32..<64], input[64..<96])
        let (commitment, proof) = (input[96..<144], input[144...])
        guard BlobSidecar.versionedHash(of: commitment).bytes.elementsEqual(hash),
            let x = KZG.Scalar(point), let y = KZG.Scalar(value),
            let commitment = KZG.G1(compressed: commitment), let proof = KZG.G1(compressed: proof),
            KZG.verify(commitment, isWorth: y, at: x, by: proof)
        else { return nil }
        return result
    }

    /// FIELD_ELEMENTS_PER_BLOB and BLS_MODULUS.
    private static let result = UInt256(UInt64(KZG.valuesPerBlob)).bigEndian.bytes + KZG.order
}
