import DequeModule
import StarlingDevP2P
import StarlingSansIO

/// The two directions of one byte stream.
///
/// Each direction is open until its Finish. `fail` ends both, but the bytes and the Finish that have already arrived
/// stay readable.
struct StreamState: Sendable {
    typealias Context = MessageProtocol.Context

    /// The unread bytes that each direction may have.
    static let window: Int = 2 << 20
    /// One read returns about this much at most, and credit is returned in batches of this size.
    private static let batchBytes: Int = window / 8
    /// Smaller chunks are merged, so that their memory stays proportional to their bytes.
    private static let minChunkBytes: Int = 1 << 10

    let handle: StreamHandle
    /// The ticket that waits for the peer to accept the stream.
    private(set) var opener: UInt64?
    private var failure: MessageError?
    /// When data last moved in either direction, or a call without a timeout began to wait.
    var lastProgress: Instant = .init(nanoseconds: 0)

    private var sendCredit: Int
    /// Nil bytes stand for the Finish.
    private var writes: Deque<(ticket: UInt64, bytes: ArraySlice<UInt8>?)> = []
    private var hasWritten: Bool = false
    private var hasSentFinish: Bool = false

    private var receiveCredit: Int
    private var chunks: Deque<[UInt8]> = []
    /// The bytes that were read, but not yet returned to the peer as credit.
    private var readBytes: Int = 0
    private var reader: UInt64?
    private var hasReceivedFinish: Bool = false

    /// - Parameter opener: nil if the peer opened the stream.
    init(_ handle: StreamHandle, opener: UInt64?) {
        self.handle = handle
        self.opener = opener
        sendCredit = opener == nil ? Self.window : 0
        receiveCredit = opener == nil ? 0 : Self.window
    }

    private var isOpen: Bool { failure == nil && !(hasSentFinish && hasReceivedFinish) }

    /// Whether it counts against the connection's limit of streams.
    var isActive: Bool { isOpen || !chunks.isEmpty }

    /// Whether `sendNext` has a frame to send.
    var isSendable: Bool { writes.first.map { $0.bytes == nil || sendCredit > 0 } ?? false }

    /// The size of the next frame's data.
    func nextBytes(limit: Int) -> Int { min(writes.first?.bytes?.count ?? 0, sendCredit, limit) }

    mutating func grant(_ bytes: Int, _ node: inout Context) {
        receiveCredit += bytes
        send(.window(UInt32(bytes)), &node)
    }

    mutating func write(_ bytes: [UInt8]?, ticket: UInt64, _ pending: inout PendingOperations, _ node: inout Context) {
        // A peer that only writes may finish and release the stream before this node ends its unused direction.
        let isUnused = failure != nil && hasReceivedFinish && !hasWritten
        if bytes != nil { hasWritten = true }
        if bytes == nil, hasSentFinish || isUnused { return pending.succeed(ticket, .init(), &node) }
        if let failure { return pending.fail(ticket, failure, &node) }
        let isFinishing = writes.last.map { $0.bytes == nil } ?? hasSentFinish
        guard !isFinishing else { return pending.fail(ticket, .streamClosed, &node) }
        guard bytes?.isEmpty != true else { return pending.succeed(ticket, .init(), &node) }
        writes.append((ticket, bytes?[...]))
    }

    /// Sends `count` bytes of the first write, or the Finish.
    mutating func sendNext(_ count: Int, _ pending: inout PendingOperations, _ node: inout Context) {
        guard let (ticket, bytes) = writes.popFirst() else { return }
        if let bytes {
            sendCredit -= count
            lastProgress = node.now
            send(.data(bytes.prefix(count)), &node)
            guard count == bytes.count else { return writes.prepend((ticket, bytes.dropFirst(count))) }
        } else {
            hasSentFinish = true
            send(.finish, &node)
        }
        pending.succeed(ticket, .init(), &node)
    }

    mutating func read(ticket: UInt64, _ pending: inout PendingOperations, _ node: inout Context) {
        if let reader, pending[reader] != nil {
            return pending.fail(ticket, .connectionFailed("another task is reading the stream; use one reader"), &node)
        }
        reader = ticket
        completeRead(&pending, &node)
    }

    mutating func receive(_ frame: StreamFrame, _ pending: inout PendingOperations, _ node: inout Context)
        throws(WireError)
    {
        guard failure == nil else { return }
        switch frame {
        case .open: throw .ruleBroken
        case .window(let bytes):
            sendCredit += Int(bytes)
            guard sendCredit <= Self.window else { throw .ruleBroken }
            if let ticket = opener.take() { pending.succeed(ticket, .init(stream: handle), &node) }
        case .data(let bytes):
            guard !hasReceivedFinish, bytes.count <= receiveCredit else { throw .ruleBroken }
            receiveCredit -= bytes.count
            lastProgress = node.now
            if (chunks.last?.count ?? .max) < Self.minChunkBytes {
                chunks[chunks.count - 1] += bytes
            } else {
                chunks.append(Array(bytes))
            }
        case .finish:
            guard !hasReceivedFinish else { throw .ruleBroken }
            hasReceivedFinish = true
        case .reset(let isBusy, let reason):
            if let opener, case .openStream(let header, _, _) = pending[opener],
                reason.starts(with: StreamFrame.unservedPrefix.utf8)
            {
                pending.fail(opener, .unsupported(header.name.text), &node)
            }
            fail(isBusy ? .busy : .rejected(String(decoding: reason, as: UTF8.self)), &pending, &node)
        }
        completeRead(&pending, &node)
    }

    /// Ends the stream on this node's initiative.
    mutating func reset(_ reason: String, _ pending: inout PendingOperations, _ node: inout Context) {
        if isOpen { send(.reset(isBusy: false, reason: Array(reason.utf8.prefix(MessageFrame.maxReasonBytes))), &node) }
        fail(.streamClosed, &pending, &node)
    }

    mutating func fail(_ error: MessageError, _ pending: inout PendingOperations, _ node: inout Context) {
        guard failure == nil else { return }
        failure = error
        if let opener { pending.fail(opener, error, &node) }
        while let write = writes.popFirst() { pending.fail(write.ticket, error, &node) }
        completeRead(&pending, &node)
    }

    private mutating func completeRead(_ pending: inout PendingOperations, _ node: inout Context) {
        // A read that was cancelled or timed out must not consume bytes.
        guard let reader, pending[reader] != nil else { return }
        if chunks.isEmpty, !hasReceivedFinish {
            if let failure { pending.fail(reader, failure, &node) }
            return
        }
        var batch: [[UInt8]] = []
        let limit = readBytes + Self.batchBytes
        while readBytes < limit, let chunk = chunks.popFirst() {
            readBytes += chunk.count
            batch.append(chunk)
        }
        pending.succeed(reader, .init(chunks: batch), &node)
        if readBytes >= Self.batchBytes, failure == nil, !hasReceivedFinish {
            grant(exchange(&readBytes, with: 0), &node)
        }
    }

    private func send(_ frame: StreamFrame, _ node: inout Context) {
        node.send(MessageFrame(.stream(id: handle.id, frame)), to: handle.peer)
    }
}
