import KeyValue
import Primitives
import StarlingSockets

/// Reads and writes ranges of a torrent's content, which is the concatenation of its files. For use in jobs.
struct TorrentStorage: Sendable {
    /// The part of a range that lies in one file.
    struct Segment: Sendable {
        let file: Metainfo.File
        /// Within the file.
        let range: Range<UInt64>
    }

    struct Failure: Error {
        let description: String
        /// Whether a file is missing or too short, which is normal before a download.
        var isMissing: Bool = false
    }

    let files: [Metainfo.File]
    let directory: String
    let access: any FileAccess

    /// - Complexity: O(log n) in the number of files, plus the files in the range.
    static func segments(of range: Range<UInt64>, in files: [Metainfo.File]) -> [Segment] {
        var (low, high): (Int, Int) = (0, files.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if files[middle].offset + files[middle].length <= range.lowerBound {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return files[low...].prefix { $0.offset < range.upperBound }.filter { $0.length > 0 }.map { file in
            let start: UInt64 = max(range.lowerBound, file.offset) - file.offset
            return Segment(file: file, range: start..<min(range.upperBound - file.offset, file.length))
        }
    }

    func read(_ range: Range<UInt64>) throws(Failure) -> [UInt8] {
        var bytes: [UInt8] = []
        for segment in Self.segments(of: range, in: files) {
            let (file, count): (Metainfo.File, Int) = (segment.file, segment.range.count)
            let part: [UInt8]
            do {
                part =
                    file.isPadding
                    ? [UInt8](repeating: 0, count: count)
                    : try access.read(path(of: file), at: segment.range.lowerBound, count: count)
            } catch {
                throw failure("read", file, error)
            }
            guard part.count == count else {
                let problem: String = "is missing, or shorter than \(file.length) bytes"
                throw Failure(description: "\(quoted(path(of: file))) \(problem)", isMissing: true)
            }
            if bytes.isEmpty { bytes = part } else { bytes += part }
        }
        return bytes
    }

    func write(_ bytes: [UInt8], at offset: UInt64) throws(Failure) {
        var rest: ArraySlice<UInt8> = bytes[...]
        for segment in Self.segments(of: offset..<offset + UInt64(bytes.count), in: files) {
            let part: ArraySlice<UInt8> = rest.prefix(segment.range.count)
            rest = rest.dropFirst(part.count)
            if !segment.file.isPadding {
                try write(part, to: segment.file, at: segment.range.lowerBound)
            } else if part.contains(where: { $0 != 0 }) {
                // The client would later serve zeros, and be banned for them.
                throw Failure(description: "the torrent is invalid: a padding file doesn't consist of zeros")
            }
        }
    }

    /// No piece covers these files.
    func createEmptyFiles() throws(Failure) {
        for file in files where file.length == 0 && !file.isPadding { try write([], to: file, at: 0) }
    }

    private func write(_ bytes: ArraySlice<UInt8>, to file: Metainfo.File, at offset: UInt64) throws(Failure) {
        do { try access.write(bytes, to: path(of: file), at: offset) } catch { throw failure("write", file, error) }
    }

    private func path(of file: Metainfo.File) -> String {
        directory.isEmpty || directory.hasSuffix("/") ? directory + file.path : directory + "/" + file.path
    }

    private func failure(_ verb: String, _ file: Metainfo.File, _ error: StorageError) -> Failure {
        // The descriptions of these cases speak of the database.
        let reason: String =
            switch error {
            case .failed(let reason), .notWritable(_, let reason), .damaged(let reason): reason
            default: error.description
            }
        return Failure(description: "can't \(verb) \(quoted(path(of: file))): \(reason.visible)")
    }
}
