import StarlingDevP2P
import StarlingKeyValue
import StarlingRuntime

/// An HTTP server with era archives.
struct Mirror: Sendable {
    /// Mainnet's largest archives have a few gigabytes.
    private static let maxFileBytes: UInt64 = 64 << 30
    /// The limit on consecutive attempts that add no byte to a download.
    private static let maxAttempts: Int = 5

    /// Ends with a slash.
    let base: String
    private let fetcher: HTTPFetcher = HTTPFetcher()

    /// Returns the content of `checksums.txt` or an index page.
    func read(_ name: String) async throws -> [UInt8] {
        do { return try await fetcher.get(base + name, maxBytes: MirrorIndex.maxBytes) } catch {
            try Task.checkCancellation()
            throw HistoryError.unavailable(
                "can't download \(base + name): \(error); the URL must be that of a directory with era archives, an "
                    + "index page and \(MirrorIndex.checksumsName)")
        }
    }

    /// Downloads the part of a file that `path` lacks.
    func download(_ name: String, to path: String, report: @escaping HistoryEvent.Handler) async throws {
        let url = base + MirrorIndex.escaped(name)
        var attempts = 0
        while true {
            let offset = min(HistoryDirectory.size(of: path) ?? 0, Self.maxFileBytes)
            do {
                return try await fetcher.stream(url, from: offset, maxBytes: Self.maxFileBytes - offset) { chunk in
                    try DiskFiles().write(ArraySlice(chunk.bytes), to: path, at: chunk.offset)
                    report(.progress(done: chunk.offset, total: chunk.fileLength ?? .max, "downloading \(name)"))
                }
            } catch let error as StorageError {
                throw HistoryError.local("can't write \(path): \(error)")
            } catch let error as FetchFailure {
                try Task.checkCancellation()
                // Range Not Satisfiable: the file is already complete.
                if error.status == 416, offset > 0 { return }
                attempts = HistoryDirectory.size(of: path) ?? 0 > offset ? 1 : attempts + 1
                let isPermanent = error.status.map { (300..<500).contains($0) && $0 != 408 && $0 != 429 } ?? false
                guard !isPermanent, attempts < Self.maxAttempts else {
                    throw HistoryError.unavailable(
                        "can't download \(url): \(error); run the same command to resume, or use another mirror")
                }
                let pause = 1 << (attempts - 1)
                report(.warning("can't download \(url): \(error); retrying in \(pause) s"))
                try await Task.sleep(for: .seconds(pause))
            }
        }
    }
}
