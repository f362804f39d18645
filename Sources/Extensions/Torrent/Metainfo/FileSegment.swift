/// The part of a range of a torrent's content that lies in one file. The content is the concatenation of all files.
struct FileSegment: Sendable {
    let index: Int
    let file: Metainfo.File
    /// Within the file.
    let range: Range<UInt64>

    /// - Complexity: O(log n) in the number of files, plus the files in the range.
    static func split(_ range: Range<UInt64>, in files: [Metainfo.File]) -> [FileSegment] {
        var low = 0
        var high = files.count
        while low < high {
            let middle = (low + high) / 2
            if files[middle].offset + files[middle].length <= range.lowerBound {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return (low..<files.count).prefix { files[$0].offset < range.upperBound }.compactMap { index in
            let file = files[index]
            let start = max(range.lowerBound, file.offset) - file.offset
            let part = start..<min(range.upperBound - file.offset, file.length)
            return part.isEmpty ? nil : FileSegment(index: index, file: file, range: part)
        }
    }
}

extension Range<UInt64> {
    /// Splits the range into parts of 1 MiB, so that a job never has a large piece in memory.
    var chunks: [Self] {
        stride(from: lowerBound, to: upperBound, by: 1 << 20).map { $0..<Swift.min(upperBound, $0 + 1 << 20) }
    }
}
