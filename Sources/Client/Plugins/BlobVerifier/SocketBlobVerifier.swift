public import StarlingBlocks
import Synchronization

/// A blob verifier that delegates to an external plugin (docs/guides/plugins.md; Examples/blob-verifier).
///
/// Requests run one at a time on a single connection. If the connection is lost, the next request reconnects.
public final class SocketBlobVerifier: BlobVerifier {
    private enum FrameType {
        static let verify: UInt8 = 0x01
        static let computeCells: UInt8 = 0x02
        static let verdict: UInt8 = 0x81
        static let cells: UInt8 = 0x82
    }

    /// The timeout of a request. Verifying one blob takes about 50 ms.
    private static let timeout: Duration = .seconds(10)
    /// The size of a blob's cells, which are the largest response.
    private static let cellBytes: Int = BlobSidecar.cellsPerBlob * BlobSidecar.bytesPerCell

    private let transport: PluginTransport<PluginFrameCodec>
    /// Serializes requests, so that the plugin only has to serve one connection.
    private let requestLock: Mutex<Void> = Mutex(())

    /// - Parameter path: The Unix socket that the plugin listens on.
    public init(path: String) {
        transport = PluginTransport(path: path, maxFrameBytes: 1 + Self.cellBytes, maxIdleConnections: 1)
    }

    /// Checks that the plugin accepts connections.
    ///
    /// - Throws: The reason why the connection failed.
    public func probe() throws(BlobVerifierError) {
        try serialized { () throws(PluginError) in try transport.probe(timeout: Self.timeout) }
    }

    public func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict {
        var payload: [UInt8] = [sidecar.version, UInt8(clamping: sidecar.blobs.count)]
        for part in sidecar.blobs + sidecar.commitments + sidecar.proofs { payload += part }
        let response: ArraySlice<UInt8> = try request(FrameType.verify, payload[...], expecting: FrameType.verdict)
        guard response.count == 1, let verdict = response.first.flatMap({ BlobVerdict(rawValue: $0) }) else {
            throw unknownResponse
        }
        return verdict
    }

    public func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8] {
        let cells: ArraySlice<UInt8> = try request(FrameType.computeCells, blob, expecting: FrameType.cells)
        guard cells.count == Self.cellBytes else { throw unknownResponse }
        return Array(cells)
    }

    private var unknownResponse: BlobVerifierError {
        BlobVerifierError("the plugin at \(transport.path) sent an unknown response")
    }

    /// Sends a frame and returns the payload of the response.
    private func request(
        _ type: UInt8, _ payload: ArraySlice<UInt8>, expecting responseType: UInt8
    ) throws(BlobVerifierError) -> ArraySlice<UInt8> {
        let response: PluginFrameCodec.Message = try serialized { () throws(PluginError) in
            try transport.withConnection(timeout: Self.timeout) { (connection) throws(PluginError) in
                try connection.send((type, payload))
                return try connection.receive()
            }
        }
        guard response.type == responseType else {
            let message: String = String(decoding: response.payload, as: UTF8.self)
            throw BlobVerifierError("the plugin at \(transport.path) reports: \(message)")
        }
        return response.payload
    }

    private func serialized<Value: Sendable>(_ body: () throws(PluginError) -> Value) throws(BlobVerifierError) -> Value
    {
        do throws(PluginError) {
            return try requestLock.withLock { (_) throws(PluginError) in try body() }
        } catch {
            throw BlobVerifierError("\(error)")
        }
    }
}
