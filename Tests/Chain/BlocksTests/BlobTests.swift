import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import Testing

/// Cells, and the gas of the fork after Osaka.
@Suite struct BlobTests {
    @Test func masks() throws {
        let mask = CellMask([0, 2, 127, 128, -1])
        #expect(mask.rlp == [0x90, 0x05] + [UInt8](repeating: 0, count: 14) + [0x80])
        #expect(mask.indices == [0, 2, 127] && mask.count == 3)
        #expect(try CellMask(rlp: mask.rlp) == mask)
        #expect(mask.isSubset(of: .all) && !mask.isSubset(of: .data) && CellMask.none.isSubset(of: mask))
        #expect(CellMask.data.indices == Array(0..<64) && CellMask.all.count == 128 && CellMask.none.isEmpty)
        #expect(throws: RLPError.wrongLength(expected: 16, found: 0)) { try CellMask(rlp: [0x80]) }
    }

    private func transaction(_ blobs: [[UInt8]]) throws -> PooledTransaction {
        let commitments = blobs.indices.map { [UInt8](repeating: UInt8($0), count: 48) }
        let transaction = BlobTransaction(
            chainID: 5, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 21_000, to: Address(),
            maxFeePerBlobGas: 1, blobHashes: commitments.map { BlobSidecar.versionedHash(of: $0) }
        ).signed(by: DevAccounts.key(0))
        return try PooledTransaction(
            transaction, version: 0, blobs: blobs, commitments: commitments, proofs: commitments)
    }

    @Test func aSidecarNeedsWholeBlobs() throws {
        let pooled = try transaction((0..<3).map { [UInt8](repeating: $0, count: BlobSidecar.bytesPerBlob) })
        let sidecar = try #require(pooled.sidecar)
        try sidecar.check(hashes: pooled.transaction.blobHashes)
        #expect(throws: ChainError.invalidSidecar) {
            try sidecar.check(hashes: pooled.transaction.blobHashes, isElided: true)
        }
        #expect(throws: RLPError.self) { try transaction([[1, 2, 3]]) }
    }

    /// EIP-2780, 7976, 7981, 8037 as in go-ethereum's `IntrinsicGas` and `FloorDataGas`.
    @Test func gasFromAmsterdamOn() throws {
        let (key, other) = (DevAccounts.key(0), DevAccounts.address(1))
        let own = DevAccounts.address(0)
        func transfer(to: Address?, value: UInt256, data: [UInt8] = [], list: [AccessListEntry] = []) -> Transaction {
            DynamicFeeTransaction(
                chainID: 5, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: 1, gasLimit: 15_000, to: to, value: value,
                data: data, accessList: list
            ).signed(by: key)
        }
        let rows: [(Transaction, UInt64)] = [
            (transfer(to: other, value: 1), 21_000), (transfer(to: other, value: 0), 15_000),
            (transfer(to: own, value: 1), 12_000), (transfer(to: nil, value: 1), 24_000),
            (transfer(to: other, value: 0, data: [0, 1]), 15_020),
            (
                transfer(to: other, value: 0, list: [AccessListEntry(address: other, storageKeys: [Hash32()])]),
                15_000 + 2_900 + 1_280 + 2_000 + 2_048
            ),
        ]
        for (transaction, gas) in rows {
            #expect(transaction.intrinsicGas(at: .amsterdam, sender: own) == gas)
            #expect(transaction.intrinsicGas(at: .amsterdam) <= gas, "without the sender it is a lower bound")
        }
        #expect(rows[4].0.floorDataGas(at: .amsterdam, sender: own) == 15_000 + 2 * 64)
        #expect(rows[4].0.floorDataGas(at: .cancun) == 0)
        try rows[1].0.check(at: .amsterdam, chainID: 5, sender: own)
        try rows[0].0.check(at: .amsterdam, chainID: 5)
        #expect(throws: ChainError.intrinsicGasTooLow(required: 21_000)) {
            try rows[0].0.check(at: .amsterdam, chainID: 5, sender: own)
        }
    }
}
