package import KeyValue
import Synchronization

/// Random access to files, for the jobs of a `SocketProtocol`. The simulator keeps them in memory.
package protocol FileAccess: Sendable {
    /// Returns the bytes in the range; fewer if the file ends earlier, and none if it doesn't exist.
    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8]

    /// Writes bytes, and creates the file and its directories if needed. A gap before `offset` reads as zeros. The bytes
    /// survive a kill of the process, but not necessarily a power failure.
    func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) throws(StorageError)
}

/// Files in memory, for simulations.
package final class MemoryFiles: FileAccess {
    private let files: Mutex<[String: [UInt8]]>

    package init(_ files: [String: [UInt8]] = [:]) { self.files = Mutex(files) }

    package subscript(path: String) -> [UInt8]? { files.withLock { $0[path] } }

    package func read(_ path: String, at offset: UInt64, count: Int) -> [UInt8] {
        files.withLock { Array(($0[path] ?? []).dropFirst(Int(offset)).prefix(count)) }
    }

    package func write(_ bytes: ArraySlice<UInt8>, to path: String, at offset: UInt64) {
        files.withLock { files in
            var file: [UInt8] = files.removeValue(forKey: path) ?? []
            let range: Range<Int> = Int(offset)..<Int(offset) + bytes.count
            file.append(contentsOf: repeatElement(0, count: max(0, range.upperBound - file.count)))
            file.replaceSubrange(range, with: bytes)
            files[path] = file
        }
    }
}
