import KeyValue

/// A store whose answers to the steps of a node are recorded. `ReplayedStore` gives them again.
final class RecordingStore: KeyValueStore {
    private let store: any KeyValueStore
    private let reader: Reader
    private let entries: EntryWriter

    init(_ store: any KeyValueStore, to entries: EntryWriter) {
        (self.store, self.entries) = (store, entries)
        reader = Reader(tables: store, entries: entries)
    }

    func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? { try reader.get(key, in: column) }

    func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool)
        throws(StorageError)
    {
        try reader.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        try entries.ask(.write(batch, durable: durable)) { () throws(StorageError) in
            try store.write(batch, durable: durable)
        }
    }

    func snapshot() throws(StorageError) -> any KeyValueReader {
        Reader(tables: try entries.ask(.snapshot) { () throws(StorageError) in try store.snapshot() }, entries: entries)
    }

    func loader(for column: Column) throws(StorageError) -> any SortedLoader {
        let loader = try entries.ask(.loader(column)) { () throws(StorageError) in try store.loader(for: column) }
        return Loader(loader, column, entries)
    }

    func compact(_ column: Column) throws(StorageError) {
        try entries.ask(.compact(column)) { () throws(StorageError) in try store.compact(column) }
    }

    var failure: StorageError? {
        let failure = store.failure
        try? entries.ask(.failure) { () throws(StorageError) in if let failure { throw failure } }
        return failure
    }

    func close() { store.close() }

    private struct Reader: KeyValueReader {
        let tables: any KeyValueReader
        let entries: EntryWriter

        func get(_ key: [UInt8], in column: Column) throws(StorageError) -> [UInt8]? {
            try entries.ask(.get(column, key: key)) { () throws(StorageError) in
                try tables.get(key, in: column)
            } keeping: {
                $1.optionalBytes($0)
            }
        }

        func scan(_ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int, _ body: ([UInt8], [UInt8]) -> Bool)
            throws(StorageError)
        {
            guard let asker = entries.asker else {
                return try tables.scan(column, from: start, reverse: reverse, limit: limit, body)
            }
            let question = Question.scan(column, start: start, reverse: reverse, limit: limit).digest
            var wantsMore = true
            do throws(StorageError) {
                try tables.scan(column, from: start, reverse: reverse, limit: limit) { key, value in
                    // Before the step sees the row, which may be the one that makes it trap.
                    entries.answer(question, of: asker) { $0.put(ScanAnswer.row).bytes(key).bytes(value) }
                    wantsMore = body(key, value)
                    return wantsMore
                }
            } catch {
                entries.answer(question, of: asker, failure: error)
                throw error
            }
            entries.answer(question, of: asker) { $0.put(wantsMore ? ScanAnswer.end : .enough) }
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
            try entries.ask(.load(column, key: key, value: value)) { () throws(StorageError) in
                try loader.add(key, value)
            }
        }

        func finish() throws(StorageError) {
            try entries.ask(.finishLoading(column)) { () throws(StorageError) in try loader.finish() }
        }
    }
}

extension EntryWriter {
    /// Calls the store, and records the result if this thread is in a step.
    func ask<Value>(
        _ question: @autoclosure () -> Question, _ call: () throws(StorageError) -> Value,
        keeping write: (Value, FieldWriter) -> Void = { _, _ in }
    ) throws(StorageError) -> Value {
        guard let asker else { return try call() }
        do throws(StorageError) {
            let value = try call()
            answer(question().digest, of: asker) { write(value, $0) }
            return value
        } catch {
            answer(question().digest, of: asker, failure: error)
            throw error
        }
    }
}
