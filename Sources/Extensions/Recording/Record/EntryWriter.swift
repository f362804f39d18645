import StarlingKeyValue
import StarlingLibC
import Synchronization

/// Appends entries to a recording from all threads of a node, and tracks which step each thread is running.
final class EntryWriter: Sendable {
    private let file = Mutex<RecordingFile?>(nil)
    /// Used under the lock of `file`.
    private let out = FieldWriter()
    private let isOn = Atomic(false)
    /// The thread-local storage of `requester`, offset by one so that null means nil.
    private let key: pthread_key_t
    private let onStop: @Sendable (String) -> Void

    /// - Parameter onStop: called with the reason if recording stops before the node does.
    init(onStop: @escaping @Sendable (String) -> Void) {
        var key = pthread_key_t()
        let failure = pthread_key_create(&key, nil)
        precondition(failure == 0, "a process has few recorders")
        self.key = key
        self.onStop = onStop
    }

    deinit { pthread_key_delete(key) }

    var isRecording: Bool { isOn.load(ordering: .relaxed) }

    /// The ID of the job that this thread is running, or `RecordingFormat.home`. Nil outside a step, for example in a JSON-RPC call.
    var requester: UInt64? {
        get { pthread_getspecific(key).map { UInt64(UInt(bitPattern: $0)) - 1 } }
        set { pthread_setspecific(key, newValue.flatMap { UnsafeRawPointer(bitPattern: UInt($0) + 1) }) }
    }

    func begin(_ new: RecordingFile) {
        file.withLock { $0 = new }
        isOn.store(true, ordering: .relaxed)
    }

    /// Appends an entry. If `fields` throws, the recording ends with that error as its reason.
    func append(_ kind: EntryKind, _ fields: (FieldWriter) throws -> Void) {
        let failure: String? = file.withLock { file in
            out.clear()
            let failure: String?
            do {
                try fields(out.byte(kind.rawValue))
                failure = file?.append(out.written)
            } catch {
                failure = "\(error)"
            }
            guard file != nil, let failure else { return nil }
            // Under the same lock: no entry may follow one that is missing.
            end(&file, failure)
            return failure
        }
        if let failure { onStop(failure) }
    }

    func recordResponse(_ request: UInt64, of requester: UInt64, _ value: (FieldWriter) -> Void) {
        append(.response) { value($0.number(requester).number(request).byte(0)) }
    }

    func recordResponse(_ request: UInt64, of requester: UInt64, failure: StorageError) {
        append(.response) { $0.number(requester).number(request).byte(1).put(failure) }
    }

    /// - Parameter reason: nil if the node has stopped.
    func end(_ reason: String?) {
        let wasOpen = file.withLock { file in
            defer { end(&file, reason) }
            return file != nil
        }
        if wasOpen, let reason { onStop(reason) }
    }

    private func end(_ file: inout RecordingFile?, _ reason: String?) {
        isOn.store(false, ordering: .relaxed)
        out.clear()
        out.put(EntryKind.end).optionalBytes(reason.map { Array($0.utf8.prefix(RecordingFile.reservedBytes / 2)) })
        file?.end(with: out.written)
        file = nil
    }
}
