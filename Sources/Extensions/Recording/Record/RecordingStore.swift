import StarlingKeyValue

/// Records the results of a node's store calls, for `ReplayedStore` to return.
final class RecordingStore: KeyValueStore {
    private let store: any KeyValueStore
    private let reader: Reader
    private let entries: EntryWriter

    init(_ store: any KeyValueStore, to entries: EntryWriter) {
        self.store = store
        self.entries = entries
        reader = Reader(tables: store, entries: entries)
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? { try reader.get(key, in: column) }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool)
        throws(StorageError)
    {
        try reader.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        try entries.record(.write(batch, durable: durable)) { () throws(StorageError) in
            try store.write(batch, durable: durable)
        }
    }

    func snapshot() throws(StorageError) -> any KeyValueReader {
        Reader(
            tables: try entries.record(.snapshot) { () throws(StorageError) in try store.snapshot() }, entries: entries)
    }

    func loader(for column: Column) throws(StorageError) -> any SortedLoader {
        let loader = try entries.record(.loader(column)) { () throws(StorageError) in try store.loader(for: column) }
        return Loader(loader, column, entries)
    }

    func compact(_ column: Column) throws(StorageError) {
        try entries.record(.compact(column)) { () throws(StorageError) in try store.compact(column) }
    }

    var failure: StorageError? {
        let failure = store.failure
        try? entries.record(.failure) { () throws(StorageError) in if let failure { throw failure } }
        return failure
    }

    func close() { store.close() }

    private struct Reader: KeyValueReader {
        let tables: any KeyValueReader
        let entries: EntryWriter

        func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
            try entries.record(.get(column, key: key)) { () throws(StorageError) in
                try tables.get(key, in: column)
            } encoding: {
                $1.optionalBytes($0)
            }
        }

        func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool)
            throws(StorageError)
        {
            guard let requester = entries.requester else {
                return try tables.scan(column, from: start, reverse: reverse, limit: limit, body)
            }
            let request = IORequest.scan(column, start: start, reverse: reverse, limit: limit).digest
            var wantsMore = true
            do throws(StorageError) {
                try tables.scan(column, from: start, reverse: reverse, limit: limit) { key, value in
                    // Record the row first, because the step may trap on it.
                    entries.recordResponse(request, of: requester) { $0.put(ScanResponse.row).bytes(key).bytes(value) }
                    wantsMore = body(key, value)
                    return wantsMore
                }
            } catch {
                entries.recordResponse(request, of: requester, failure: error)
                throw error
            }
            entries.recordResponse(request, of: requester) { $0.put(wantsMore ? ScanResponse.end : .stopped) }
        }
    }

    private final class Loader: SortedLoader {
        private let loader: any SortedLoader
        private let column: Column
        private let entries: EntryWriter

        init(_ loader: any SortedLoader, _ column: Column, _ entries: EntryWriter) {
            (self.loader, self.column, self.entries) = (loader, column, entries)
        }

        func add(_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) throws(StorageError) {
            try entries.record(.load(column, key: key, value: value)) { () throws(StorageError) in
                try loader.add(key, value)
            }
        }

        func finish() throws(StorageError) {
            try entries.record(.finishLoading(column)) { () throws(StorageError) in try loader.finish() }
        }
    }
}

extension EntryWriter {
    /// Performs an I/O call, and records its result if this thread is running a step.
    func record<Value>(
        _ request: @autoclosure () -> IORequest, _ call: () throws(StorageError) -> Value,
        encoding write: (Value, FieldWriter) -> Void = { _, _ in }
    ) throws(StorageError) -> Value {
        guard let requester else { return try call() }
        do throws(StorageError) {
            let value = try call()
            recordResponse(request().digest, of: requester) { write(value, $0) }
            return value
        } catch {
            recordResponse(request().digest, of: requester, failure: error)
            throw error
        }
    }
}
