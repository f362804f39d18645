import Foundation
import StarlingCommandSupport

/// The log files of several nodes, read incrementally and interleaved by timestamp.
package struct MergedLogs {
    private var readers: [LogReader]

    /// Opens `NAME.log` for each name that has one. With several names, each line is prefixed with its node's name.
    package init(of names: [String], in directory: String) {
        let width: Int = (names.map(\.count).max() ?? 0) + 2
        readers = names.compactMap { name in
            FileHandle(forReadingAtPath: "\(directory)/\(name).log").map {
                LogReader(file: $0, prefix: names.count > 1 ? name.padding(to: width) : "")
            }
        }
    }

    package var isEmpty: Bool { readers.isEmpty }

    /// Passes on the lines written since the last call, oldest first.
    ///
    /// - Parameter isFinal: whether to include a last line that has no newline yet.
    package mutating func read(isFinal: Bool, _ emit: (String) -> Void) {
        var next: [String?] = readers.indices.map { readers[$0].line(isFinal: isFinal) }
        while let index = next.indices.filter({ next[$0] != nil }).min(by: { readers[$0].time < readers[$1].time }) {
            emit(next[index] ?? "")
            next[index] = readers[index].line(isFinal: isFinal)
        }
    }
}

/// A cursor into one growing log file.
private struct LogReader {
    private static let chunkBytes: Int = 1 << 16
    /// The length of `2026-11-23T06:00:00.123Z`.
    private static let timeBytes: Int = 24

    private let file: FileHandle
    private let prefix: String
    private var buffer: ArraySlice<UInt8> = []
    /// The timestamp of the last line that had one, so that a backtrace stays with the line before it.
    private(set) var time: String = ""

    init(file: FileHandle, prefix: String) { (self.file, self.prefix) = (file, prefix) }

    /// Returns the next line; nil at the end of the file.
    mutating func line(isFinal: Bool) -> String? {
        let newline: UInt8 = UInt8(ascii: "\n")
        while !buffer.contains(newline), let data = try? file.read(upToCount: Self.chunkBytes), !data.isEmpty {
            buffer = (Array(buffer) + Array(data))[...]
        }
        guard let end = buffer.firstIndex(of: newline) ?? (isFinal && !buffer.isEmpty ? buffer.endIndex : nil) else {
            return nil
        }
        let line: ArraySlice<UInt8> = buffer[..<end]
        buffer = buffer[end...].dropFirst()
        // A text line begins with the timestamp. A JSON line ends with it, before `"}`.
        let stamp: ArraySlice<UInt8> =
            line.first == UInt8(ascii: "{") ? line.dropLast(2).suffix(Self.timeBytes) : line.prefix(Self.timeBytes)
        if stamp.count == Self.timeBytes, stamp.last == UInt8(ascii: "Z") {
            time = String(decoding: stamp, as: UTF8.self)
        }
        return prefix + String(decoding: line, as: UTF8.self)
    }
}
