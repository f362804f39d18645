import StarlingFiles
import Synchronization

/// The data directory of a `P2PNode`, and the store that it contains.
///
/// `nodekey` has the key as 64 hexadecimal digits. `peers.rlp` is the RLP list of `[table, key, value]` entries. The store
/// is kept in memory and each write replaces the file atomically, which suits the few megabytes of a peer database.
final class DataDirectory: KeyValueStore {
    private struct Entry: Codable {
        let table: String
        let key: [UInt8]
        let value: [UInt8]
    }

    private struct State {
        var tables: Set<String> = []
        /// Nil once the store is closed.
        var lock: FileLock?
    }

    private let path: String
    private let memory: MemoryStore = MemoryStore()
    private let state: Mutex<State> = Mutex(State())
    private var storePath: String { path + "/peers.rlp" }

    /// Creates the directory if necessary, locks it, and loads the store.
    init(_ path: String) throws(StartError) {
        self.path = path
        let lock: FileLock?
        do throws(FileError) {
            try Folder.makePrivate(path)
            lock = try FileLock(path + "/LOCK")
        } catch {
            throw .dataDirectory(error.description)
        }
        guard let lock else {
            throw .dataDirectory("another node uses the data directory \(path); stop it, or choose another directory")
        }
        state.withLock { $0.lock = lock }
        guard let bytes = try read(storePath, .peerDatabase) else { return }
        var batch: WriteBatch = WriteBatch()
        do {
            var reader: RLPReader = RLPReader(bytes)
            var list: RLPReader = try reader.readList()
            try reader.expectEnd()
            while !list.isAtEnd {
                let entry: Entry = try MessageCoding.decode(from: Array(list.readRaw()))
                batch.put(Column(entry.table), entry.key, entry.value)
            }
        } catch {
            throw .dataDirectory("the peer database \(storePath) is damaged; remove it to start without known peers")
        }
        state.withLock { apply(batch, &$0) }
    }

    /// Returns the stored key, and generates it on the first run.
    func nodeKey() throws(StartError) -> PrivateKey {
        let keyPath: String = path + "/nodekey"
        if let bytes = try read(keyPath, .key) {
            let text: String = String(decoding: bytes, as: UTF8.self).filter { !$0.isWhitespace }
            if let key = try? PrivateKey(hex: text) { return key }
            throw .dataDirectory(
                "\(keyPath) is not a private key (64 hexadecimal digits); restore it, or remove it to get a new node ID"
            )
        }
        var random: SystemRandomNumberGenerator = SystemRandomNumberGenerator()
        let key: PrivateKey = .generate(using: &random)
        do {
            try AtomicFile.write((Hex.encode(key.bytes) + "\n").utf8, to: keyPath, mode: 0o600, replacing: false)
        } catch {
            throw .dataDirectory(error.description)
        }
        return key
    }

    /// Returns nil if the file doesn't exist.
    private func read(_ file: String, _ kind: InputKind) throws(StartError) -> [UInt8]? {
        do {
            return try InputFile.bytes(file, kind)
        } catch {
            guard error.isMissing else { throw .dataDirectory(error.description) }
            return nil
        }
    }

    private func apply(_ batch: WriteBatch, _ state: inout State) {
        for case .put(let column, _, _) in batch.changes { state.tables.insert(column.name) }
        memory.write(batch, durable: false)
    }

    func write(_ batch: WriteBatch, durable: Bool) throws(StorageError) {
        try state.withLock { (state) throws(StorageError) in
            guard state.lock != nil else { throw .closed }
            // Staged on a copy, so that a failed write changes nothing.
            let staged: MemoryStore = MemoryStore(copying: memory)
            staged.write(batch, durable: false)
            var tables: Set<String> = state.tables
            for case .put(let column, _, _) in batch.changes { tables.insert(column.name) }
            try save(staged, tables: tables)
            apply(batch, &state)
        }
    }

    private func save(_ store: MemoryStore, tables: Set<String>) throws(StorageError) {
        var writer: RLPWriter = RLPWriter()
        writer.list { list in
            for table in tables.sorted() {
                store.scan(Column(table), from: nil, reverse: false, limit: .max) { key, value in
                    list.write([Array(table.utf8), key, value])
                    return true
                }
            }
        }
        let limit: Int = InputKind.peerDatabase.maxBytes
        guard writer.bytes.count <= limit else {
            throw .failed(reason: "\(storePath) would exceed \(limit >> 20) MiB; use NodeService with a RocksStore")
        }
        do {
            try AtomicFile.write(writer.bytes, to: storePath)
        } catch {
            throw .failed(reason: error.description)
        }
    }

    func get(_ key: [UInt8], in column: Column) -> [UInt8]? { memory.get(key, in: column) }

    func scan(
        _ column: Column, from start: [UInt8]?, reverse: Bool, limit: Int,
        _ body: (_ key: [UInt8], _ value: [UInt8]) -> Bool
    ) {
        memory.scan(column, from: start, reverse: reverse, limit: limit, body)
    }

    func snapshot() -> any KeyValueReader { memory.snapshot() }

    func close() { state.withLock { $0.lock = nil } }
}
