import KeyValue
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Appends entries to a record from all threads of a node, and knows which step each thread is in.
final class EntryWriter: Sendable {
    private let file = Mutex<RecordFile?>(nil)
    /// Used under the lock of `file`.
    private let out = FieldWriter()
    private let isOn = Atomic(false)
    /// The thread's asker plus one.
    private let key: pthread_key_t
    private let onStop: @Sendable (String) -> Void

    /// - Parameter onStop: gets the reason if recording stops before the node does.
    init(onStop: @escaping @Sendable (String) -> Void) {
        var key = pthread_key_t()
        let failure = pthread_key_create(&key, nil)
        precondition(failure == 0, "a process has few recorders")
        (self.key, self.onStop) = (key, onStop)
    }

    deinit { pthread_key_delete(key) }

    var isRecording: Bool { isOn.load(ordering: .relaxed) }

    /// Whose step this thread is in. Nil for what isn't part of the machine, such as a call of JSON-RPC that reads the store.
    var asker: UInt64? {
        get { pthread_getspecific(key).map { UInt64(UInt(bitPattern: $0)) - 1 } }
        set { pthread_setspecific(key, newValue.flatMap { UnsafeRawPointer(bitPattern: UInt($0) + 1) }) }
    }

    func begin(_ new: RecordFile) {
        file.withLock { $0 = new }
        isOn.store(true, ordering: .relaxed)
    }

    /// Appends an entry. If `fields` throws, the recording ends with that error as its reason.
    func append(_ kind: EntryKind, _ fields: (FieldWriter) throws -> Void) {
        let obstacle: String? = file.withLock { file in
            out.clear()
            let obstacle: String?
            do {
                try fields(out.byte(kind.rawValue))
                obstacle = file?.append(out.written)
            } catch {
                obstacle = "\(error)"
            }
            guard file != nil, let obstacle else { return nil }
            // Under the same lock: no entry may follow one that is missing.
            end(&file, obstacle)
            return obstacle
        }
        if let obstacle { onStop(obstacle) }
    }

    func answer(_ question: UInt64, of asker: UInt64, _ value: (FieldWriter) -> Void) {
        append(.answer) { value($0.number(asker).number(question).byte(0)) }
    }

    func answer(_ question: UInt64, of asker: UInt64, failure: StorageError) {
        append(.answer) { $0.number(asker).number(question).byte(1).put(failure) }
    }

    /// - Parameter reason: nil if the node has stopped.
    func end(_ reason: String?) {
        let wasOpen = file.withLock { file in
            defer { end(&file, reason) }
            return file != nil
        }
        if wasOpen, let reason { onStop(reason) }
    }

    private func end(_ file: inout RecordFile?, _ reason: String?) {
        isOn.store(false, ordering: .relaxed)
        out.clear()
        out.put(EntryKind.end).optionalBytes(reason.map { Array($0.utf8.prefix(RecordFile.reservedBytes / 2)) })
        file?.end(with: out.written)
        file = nil
    }
}
