import StarlingBlocks
import StarlingEthCrypto
import StarlingEthWire
import StarlingPrimitives
import StarlingRLP
import StarlingTestVectors
import Testing

/// Blob transactions in each version.
@Suite(.enabled(if: TestVectors.isPresent, "no vectors"))
struct PooledFormTests {
    private let pooled: PooledTransaction

    init() throws {
        pooled = try PooledTransaction(encoded: TestVectors.hex("05-mainnet-samples/alloy-blob/7594rlp-1.hex.gz")[...])
    }

    @Test func fromEth72OnTheBlobsAreLeftOut() throws {
        let elided = try PooledTransaction(rlp: EthVersion.eth72.item(pooled))
        #expect(elided.sidecar?.blobs.count == 0 && elided.sidecar?.proofs.count == 128)
        #expect(elided.hash == pooled.hash && elided.size < 8_000)
        #expect(EthVersion.eth71.item(pooled) == pooled.rlp)
        #expect(EthVersion.eth72.allows(elided) && !EthVersion.eth71.allows(elided))
        #expect(EthVersion.eth71.allows(pooled) && !EthVersion.eth72.allows(pooled))
        let bare = PooledTransaction(pooled.transaction)
        #expect(!EthVersion.eth71.allows(bare) && !EthVersion.eth72.allows(bare))
        // With its blobs again, it is what it was.
        let blobs = try #require(pooled.sidecar).blobs
        #expect(elided.encoded(replacingBlobsBy: blobs) == pooled.encoded)
    }

    /// Before Osaka a sidecar has one proof for each blob.
    @Test(arguments: [EthVersion.eth71, .eth72]) func theSizeOfASidecarWithBlobProofsIsAllowed(_ version: EthVersion)
        throws
    {
        let sidecar = try #require(pooled.sidecar)
        let old = try PooledTransaction(
            pooled.transaction, version: 0, blobs: sidecar.blobs.map(Array.init),
            commitments: sidecar.commitments.map(Array.init),
            proofs: sidecar.commitments.map(Array.init))
        #expect(version.allows(announcedSize: UInt32(version.announcedSize(of: old)), of: old))
    }

    /// The size of the transaction alone and go-ethereum's, from peers of either version, whichever form the transaction came in.
    @Test func bothReadingsOfTheAnnouncedSizeAreAllowed() throws {
        let elided = try PooledTransaction(rlp: EthVersion.eth72.item(pooled))
        let plain = pooled.transaction.size
        for transaction in [pooled, elided] {
            let rows: [(EthVersion, Int, Bool)] = [
                (.eth72, plain, true), (.eth72, elided.size, true), (.eth72, pooled.size, false),
                (.eth71, pooled.size, true), (.eth71, pooled.size + 8, true), (.eth71, pooled.size + 9, false),
                (.eth71, plain, false), (.eth71, elided.size, false),
            ]
            for (version, size, isAllowed) in rows {
                let found = version.allows(announcedSize: UInt32(size), of: transaction)
                #expect(found == isAllowed, "\(version) \(size)")
            }
        }
        // go-ethereum compares it with what PooledTransactions brings.
        #expect(EthVersion.eth72.announcedSize(of: pooled) == elided.size)
        #expect(EthVersion.eth72.announcedSize(of: PooledTransaction(pooled.transaction)) == plain)
        #expect(EthVersion.eth71.announcedSize(of: pooled) == pooled.size)
    }
}
