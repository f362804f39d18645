package import StarlingBlocks
import StarlingCurves
import StarlingEthCrypto
package import StarlingPrimitives

/// A transaction that a simulated user wants to send. It can be signed again: at a higher price, or for another fork.
struct TransactionOrder: Sendable {
    var nonce: UInt64
    var recipient: Address
    var value: UInt256 = .one
    var data: [UInt8] = []
    var hasBlob: Bool = false
    /// Whether the gas limit is the minimum at the current fork, so that a hard fork may invalidate the transaction.
    var hasExactGas: Bool = true
    /// The priority fee per gas, in wei.
    var tip: UInt256
    var maxFee: UInt256

    /// The same order at a price that replaces it in any pool.
    var bumped: TransactionOrder {
        var order: TransactionOrder = self
        (order.tip, order.maxFee) = (tip &+ tip &+ .one, maxFee &+ maxFee &+ .one)
        return order
    }

    func signed(by key: PrivateKey, chainID: UInt64, fork: Fork) -> PooledTransaction {
        // EIP-7623 counts a zero byte as one token, and any other as four.
        let tokens: UInt64 = UInt64(4 * data.count - 3 * data.count { $0 == 0 })
        let gas: UInt64 = 21_000 + tokens * (hasExactGas && fork < .prague ? 4 : 10)
        guard hasBlob else {
            let transaction: DynamicFeeTransaction = DynamicFeeTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: maxFee, gasLimit: gas,
                to: recipient, value: value, data: data)
            return PooledTransaction(transaction.signed(by: key))
        }
        let seed: Hash32 = Keccak256.hash(key.publicKey.address.bytes + UInt256(nonce).minimalBytes)
        return PooledTransaction.withConstantBlob(seed: seed, version: fork >= .osaka ? 1 : 0) { hash in
            BlobTransaction(
                chainID: chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: maxFee, gasLimit: gas,
                to: recipient, data: data, maxFeePerBlobGas: maxFee, blobHashes: [hash]
            ).signed(by: key)
        }
    }
}

extension PooledTransaction {
    /// Makes a transaction with one blob that repeats a single value. Such a blob is a constant polynomial: its
    /// commitment is a multiple of the generator, and each proof is the point at infinity. So it needs no prover.
    ///
    /// - Parameter sign: returns the transaction for the blob's versioned hash.
    package static func withConstantBlob(seed: Hash32, version: UInt8, sign: (Hash32) -> Transaction)
        -> PooledTransaction
    {
        let value: BLS12381.Scalar = BLS12381.Scalar(reducing: seed.bytes)
        let commitment: [UInt8] = (BLS12381.G1.generator * value).compressed
        var blob: [UInt8] = value.bytes
        while blob.count < BlobSidecar.bytesPerBlob { blob += blob }
        let proofs: Int = BlobSidecar.proofCount(version: version, blobs: 1)
        do {
            return try PooledTransaction(
                sign(BlobSidecar.versionedHash(of: commitment)), version: version, blobs: [blob],
                commitments: [commitment],
                proofs: Array(repeating: BLS12381.G1.zero.compressed, count: proofs))
        } catch {
            preconditionFailure("a sidecar of our own can't be read: \(error)")
        }
    }
}
