public import Chain
import Synchronization

/// Has blobs verified by a program behind a Unix socket (docs/guides/plugins.md; Examples/blob-verifier).
///
/// There is one connection, on which requests wait for each other. If it is lost, the next request opens a new one.
public final class SocketBlobVerifier: BlobVerifier {
    /// The types of frames.
    private enum Frame {
        static let judge: UInt8 = 0x01
        static let cells: UInt8 = 0x02
        static let verdict: UInt8 = 0x81
        static let allCells: UInt8 = 0x82
    }

    /// The time for an answer. A verifier needs some 50 milliseconds for a blob.
    private static let patience = Duration.seconds(10)
    /// The largest answer has the cells of a blob.
    private static let maxFrameBytes = BlobSidecar.cellsPerBlob * BlobSidecar.bytesPerCell + 1

    private let path: String
    /// Nil if there is none.
    private let connection = Mutex<PluginSocket?>(nil)

    /// - Parameter path: of the socket that the program listens on.
    public init(path: String) { self.path = path }

    /// Connects to the program, to find out whether it is there.
    ///
    /// - Throws: with the reason, if it isn't.
    public func probe() throws(BlobVerifierError) {
        do throws(PluginError) {
            let socket = try PluginSocket(
                path: path, maxFrameBytes: Self.maxFrameBytes, before: .now + Self.patience)
            connection.withLock { $0 = socket }
        } catch {
            throw BlobVerifierError("\(error)")
        }
    }

    public func verdict(on sidecar: BlobSidecar) throws(BlobVerifierError) -> BlobVerdict {
        let parts = sidecar.blobs + sidecar.commitments + sidecar.proofs
        let answer = try ask(
            Frame.judge, [[sidecar.version, UInt8(clamping: sidecar.blobs.count)][...]] + parts, for: Frame.verdict)
        guard answer.count == 1, let verdict = answer.first.flatMap({ BlobVerdict(rawValue: $0) }) else {
            throw unexpected
        }
        return verdict
    }

    public func cells(of blob: ArraySlice<UInt8>) throws(BlobVerifierError) -> [UInt8] {
        let cells = try ask(Frame.cells, [blob], for: Frame.allCells)
        guard cells.count == BlobSidecar.cellsPerBlob * BlobSidecar.bytesPerCell else { throw unexpected }
        return Array(cells)
    }

    private var unexpected: BlobVerifierError { BlobVerifierError("the plugin at \(path) sent an unknown response") }

    /// Sends a frame and returns the content of the answer.
    private func ask(
        _ kind: UInt8, _ parts: [ArraySlice<UInt8>], for expected: UInt8
    ) throws(BlobVerifierError) -> ArraySlice<UInt8> {
        let result = connection.withLock { socket -> Result<(UInt8, ArraySlice<UInt8>), PluginError> in
            let isOld = socket != nil
            let answer = Result { () throws(PluginError) in try exchange(kind, parts, &socket) }
            // The program may have been started again since.
            guard isOld, case .failure(.lost) = answer else { return answer }
            return Result { () throws(PluginError) in try exchange(kind, parts, &socket) }
        }
        do throws(PluginError) {
            let (answered, content) = try result.get()
            guard answered == expected else {
                throw .broken("the plugin at \(path) reports: \(String(decoding: content, as: UTF8.self))")
            }
            return content
        } catch {
            throw BlobVerifierError("\(error)")
        }
    }

    /// - Parameter connection: nil afterwards if it can't be used any more.
    private func exchange(
        _ kind: UInt8, _ parts: [ArraySlice<UInt8>], _ connection: inout PluginSocket?
    ) throws(PluginError) -> (UInt8, ArraySlice<UInt8>) {
        let deadline = ContinuousClock.now + Self.patience
        var socket =
            if let connection { connection } else {
                try PluginSocket(path: path, maxFrameBytes: Self.maxFrameBytes, before: deadline)
            }
        connection = nil
        try socket.send(kind, parts, before: deadline)
        let answer = try socket.receive(before: deadline)
        connection = socket
        return answer
    }
}
