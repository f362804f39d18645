import Foundation
import StarlingBlocks
import StarlingEthRuntime
import StarlingPlugins
import StarlingPrimitives
import StarlingTestIO
import StarlingTestVectors
import Testing

/// Real blobs, judged by c-kzg-4844 in Examples/blob-verifier.
///
/// TEST_STARLING_PYTHON names a Python that has the packages `ckzg` and `eth-account`; the default is `python3`.
@Suite(
    "Blobs verified by another program", .timeLimit(.minutes(1)),
    .enabled(if: TestVectors.isPresent, "no vectors"),
    .enabled(if: Python.hasLibrary, "no Python with ckzg and eth-account (TEST_STARLING_PYTHON)"))
struct SocketBlobVerifierTests {
    @Test func realBlobs() throws {
        let directory = TemporaryDirectory()
        let path = directory.path("plugin.sock")
        let verifier = SocketBlobVerifier(path: path)
        #expect(throws: BlobVerifierError.self) { try verifier.probe() }
        let script = TestVectors.repository
            .appendingPathComponent("Examples/blob-verifier/verifier.py").path
        let program = try TestProcess([Python.path, script, path], output: .standardOnly)
        // It says so once it listens.
        try #require(!program.nextOutput().isEmpty)
        // A blob with one proof, and one with a proof for each cell.
        for (file, version) in [("4844rlp-3", UInt8(0)), ("7594rlp-1", 1)] {
            let bytes = try TestVectors.hex("05-mainnet-samples/alloy-blob/\(file).hex.gz")
            let sidecar = try #require(try PooledTransaction(encoded: bytes[...]).sidecar)
            // Results are compared outside of the expectations, which would describe the blobs at length.
            var verdicts = [try verifier.verdict(on: sidecar)]
            var other = sidecar
            other.blobs[0] = Self.changed(sidecar.blobs[0])
            verdicts.append(try verifier.verdict(on: other))
            other = sidecar
            other.proofs[0] = Self.changed(sidecar.proofs[0])
            verdicts.append(try verifier.verdict(on: other))
            #expect(verdicts == [.valid, .falseBlobs, .falseProofs] && sidecar.version == version)
            let isBlobFirst = try verifier.cells(of: sidecar.blobs[0]).starts(with: sidecar.blobs[0])
            #expect(isBlobFirst, "the first half of the cells is the blob itself")
        }
        program.end()
        #expect(throws: BlobVerifierError.self) {
            try verifier.probe(); _ = try verifier.cells(of: [0][...])
        }
    }

    private static func changed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var bytes = Array(bytes)
        bytes[bytes.count - 1] ^= 1
        return bytes[...]
    }
}

private enum Python {
    static let path = ProcessInfo.processInfo.environment["TEST_STARLING_PYTHON"] ?? "python3"

    static let hasLibrary = (try? TestProcess.run([path, "-c", "import ckzg, eth_account"]))?.status == 0
}
