import StarlingDevP2P
import StarlingKeyValue
import Synchronization

/// The store and file system of a replayed node. It holds only the recorded responses of the current step.
///
/// A request without a recorded response fails with `closed`, which every step must be able to handle.
final class ReplayedStore: KeyValueStore, FileAccess {
    private struct State {
        var responses = RecordedResponses()
        /// The first request that has no matching response.
        var unmatched: IORequest?
    }

    private let state = Mutex(State())

    func begin(_ responses: RecordedResponses) { state.withLock { $0 = State(responses: responses) } }

    /// How the step's requests differ from the recorded ones; nil if they match.
    var difference: String? {
        state.withLock { state in
            if let request = state.unmatched { return "it \(request), which the recorded step didn't" }
            return state.responses.count > 0
                ? "it skips \(state.responses.count) of the recorded reads and writes" : nil
        }
    }

    var isBuildDeadlinePassed: Bool { (try? response(.isLate) { try $0.take(Bool.self) }) ?? true }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
        try response(.get(column, key: key)) { try $0.optionalBytes() }
    }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool)
        throws(StorageError)
    {
        var wantsMore = true
        func row(_ fields: inout FieldReader) throws -> (key: [UInt8], value: [UInt8])? {
            let kind: ScanResponse = try fields.take()
            guard wantsMore == (kind != .stopped) else { throw MalformedField() }
            return kind == .row ? try (fields.bytes(), fields.bytes()) : nil
        }
        while let row = try response(.scan(column, start: start, reverse: reverse, limit: limit), row) {
            wantsMore = body(row.key, row.value)
        }
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) { try expect(.write(batch, durable: durable)) }

    func snapshot() throws(StorageError) -> any KeyValueReader {
        try expect(.snapshot)
        return self
    }

    func loader(for column: Column) throws(StorageError) -> any SortedLoader {
        try expect(.loader(column))
        return Loader(self, column)
    }

    func compact(_ column: Column) throws(StorageError) { try expect(.compact(column)) }

    var failure: StorageError? {
        do throws(StorageError) { try expect(.failure) } catch { return error }
        return nil
    }

    func read(_ path: String, at offset: UInt64, count: Int) throws(StorageError) -> [UInt8] {
        try response(.readFile(path, offset: offset, count: count)) { try $0.bytes() }
    }

    func status(of path: String, below root: String) throws(StorageError) -> FileStatus {
        try response(.fileStatus(root + path)) { try $0.take(FileStatus.self) }
    }

    func list(_ directory: String) throws(StorageError) -> [String] {
        try response(.listFiles(directory)) { try $0.take([String].self) }
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) throws(StorageError)
    {
        try expect(.writeFile(root + path, offset: offset, bytes: bytes))
    }

    func sync(_ path: String) throws(StorageError) { try expect(.syncFile(path)) }

    func remove(_ path: String, below root: String) throws(StorageError) { try expect(.removeFile(root + path)) }

    private func expect(_ request: IORequest) throws(StorageError) { try response(request) { _ in } }

    /// - Throws: the recorded error; `closed` if there is no response, or `read` rejects it.
    private func response<Value>(_ request: IORequest, _ read: (inout FieldReader) throws -> Value) throws(StorageError)
        -> Value
    {
        var failure: StorageError?
        do {
            var fields = try required(state.withLock { $0.responses.take(request.digest) })
            failure = try fields.take(StorageError?.self)
            if failure == nil { return try read(&fields) }
        } catch {
            state.withLock { $0.unmatched = $0.unmatched ?? request }
        }
        throw failure ?? .closed
    }

    private final class Loader: SortedLoader {
        private let store: ReplayedStore
        private let column: Column

        init(_ store: ReplayedStore, _ column: Column) { (self.store, self.column) = (store, column) }

        func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError) {
            try store.expect(.load(column, key: key, value: value))
        }

        func finish() throws(StorageError) { try store.expect(.finishLoading(column)) }
    }
}
