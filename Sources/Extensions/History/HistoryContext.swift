import StarlingBencode
import StarlingPrimitives
import StarlingTorrent

/// The directory, network, reporting and timing that seeding and fetching share.
package struct HistoryContext: Sendable {
    package let directory: HistoryDirectory
    let network: any ContentNetwork
    package let report: HistoryEvent.Handler
    let health: HistoryHealth
    var timing: HistoryTiming = HistoryTiming()

    package init(
        directory: HistoryDirectory, network: any ContentNetwork, health: HistoryHealth = HistoryHealth(),
        report: @escaping HistoryEvent.Handler
    ) {
        self.directory = directory
        self.network = network
        self.health = health
        self.report = report
    }

    /// Downloads a torrent of one file. With `keepsSharing`, the caller must remove the completed torrent from the network.
    ///
    /// - Parameter maxBytes: a larger torrent is refused as soon as its size is known.
    /// - Returns: the file's path.
    func download(
        _ infoHash: Hash20, to area: HistoryDirectory.Area, maxBytes: UInt64, peers: [Endpoint] = [],
        keepsSharing: Bool = false,
        progress: @escaping @Sendable (UInt64) -> Void
    ) async throws -> String {
        let folder: String = directory.path(area, infoHash.hex)
        // The stream carries no values. It finishes when the torrent turns out to exceed `maxBytes`.
        let (excess, sizes): (AsyncStream<UInt64>, AsyncStream<UInt64>.Continuation) = AsyncStream.makeStream()
        let result: Result<Metainfo?, any Error> = await withThrowingTaskGroup(of: Metainfo?.self) { group in
            group.addTask {
                try await network.download(infoHash, into: folder, peers: peers) { bytes, total in
                    if total > maxBytes { sizes.finish() } else { progress(bytes) }
                }
            }
            group.addTask {
                for await _ in excess {}
                try Task.checkCancellation()
                return nil
            }
            defer { group.cancelAll() }
            return await group.nextResult() ?? .success(nil)
        }
        if let metainfo = try? result.get(), metainfo.totalLength <= maxBytes,
            metainfo.files.map(\.path) == [metainfo.name]
        {
            if !keepsSharing { await network.remove(infoHash) }
            return "\(folder)/\(metainfo.name)"
        }
        await network.remove(infoHash)
        try Task.checkCancellation()
        // A damaged partial download would make every later attempt fail too.
        try? directory.remove(infoHash.hex, in: area)
        _ = try result.get()
        throw HistoryError.invalid(
            "torrent \(infoHash) isn't one file of at most \(maxBytes) bytes: report this to the name's publisher")
    }

    /// Reports an error that a long-running task survives, unless it repeats the last one.
    func warn(_ error: any Error, last: inout String?) {
        guard !Task.isCancelled, last != "\(error)" else { return }
        last = "\(error)"
        report(.warning("\(error)"))
    }
}
