import StarlingBlocks
import StarlingPrimitives
import Testing

/// The rules of go-ethereum's `calcExcessBlobGas`, with parameters that differ from fork to fork.
@Suite("Blob gas") struct BlobGasTests {
    private static let blob = GasRules.gasPerBlob

    private let config: ChainConfig = {
        var config = ChainConfig(chainID: 1)
        config.londonBlock = 0
        (config.cancunTime, config.pragueTime, config.osakaTime, config.bpo1Time) = (10, 20, 30, 40)
        config.blobSchedule = [
            "cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 200_000),
            "prague": BlobParameters(target: 1, max: 7, baseFeeUpdateFraction: 300_000),
            "osaka": BlobParameters(target: 2, max: 8, baseFeeUpdateFraction: 400_000),
            "bpo1": BlobParameters(target: 1, max: 9, baseFeeUpdateFraction: 500_000),
        ]
        return config
    }()

    private func parent(blobs: UInt64, excess: UInt64, baseFee: UInt256 = 1) -> Header {
        var header = Header()
        (header.blobGasUsed, header.excessBlobGas, header.baseFeePerGas) = (blobs * Self.blob, excess, baseFee)
        return header
    }

    @Test("each fork has its parameters, but Osaka has those of Prague")
    func forks() {
        #expect(BlobGas.parameters(at: 9, config: config) == nil)
        for (time, max) in [(10, 6), (20, 7), (30, 7), (40, 9)] as [(UInt64, UInt64)] {
            #expect(BlobGas.parameters(at: time, config: config)?.max == max)
        }
    }

    @Test("the excess is what was above the target; from Osaka on it can't fall while gas costs more than blobs")
    func excess() {
        func next(_ parent: Header, at time: UInt64) -> UInt64? {
            BlobGas.nextExcess(parent: parent, time: time, config: config)
        }
        #expect(next(parent(blobs: 2, excess: 0), at: 10) == 0)
        #expect(next(parent(blobs: 6, excess: 5), at: 10) == 3 * Self.blob + 5)
        #expect(next(Header(), at: 10) == 0)
        #expect(next(parent(blobs: 0, excess: 4 * Self.blob, baseFee: 1_000), at: 29) == 3 * Self.blob)
        #expect(next(parent(blobs: 0, excess: 4 * Self.blob, baseFee: 1_000), at: 30) == 4 * Self.blob)
        #expect(next(parent(blobs: 7, excess: 4 * Self.blob, baseFee: 1_000), at: 30) == 10 * Self.blob)
        // A blob costs 131,072 times the price, 5 here, and gas for one at least 8,192 times the base fee.
        #expect(next(parent(blobs: 0, excess: 4 * Self.blob, baseFee: 80), at: 30) == 3 * Self.blob)
    }

    @Test func price() {
        // e to the power of 4 * 131,072 / 300,000.
        #expect(BlobGas.price(excess: 4 * Self.blob, at: 30, config: config) == 5)
        #expect(BlobGas.price(excess: 0, at: 30, config: config) == 1)
        #expect(BlobGas.price(excess: 0, at: 9, config: config) == nil)
    }
}
