import StarlingRLPx

/// The output of a connection: a batch of encrypted bytes, and behind it the messages whose order can still change.
///
/// Each class of each capability has a lane, and a higher class has a larger share of the link. A message never overtakes an earlier
/// one of its own capability that has the same class or a higher one. One that ends a stream overtakes none of them.
package struct SendQueue: Sendable {
    /// A message in the form for this peer.
    private struct Entry: Sendable {
        let code: UInt64
        let payload: [UInt8]
        /// `OutboundMessage.frameBytes`, by which the node counts what is unsent.
        let countedBytes: Int
    }

    private struct Lane: Equatable, Sendable {
        let capability: Int
        /// The cost of a byte. The lane's share is inversely proportional to it.
        let weight: Int
    }

    /// The most that is encrypted ahead of the socket, in bytes, unless it is a single message. The order of frames is final, so
    /// an urgent message waits for these.
    package static let batchBytes: Int = 16 << 10
    /// The largest payload that fits a frame with any message code.
    package static let maxPayloadBytes: Int = FrameCodec.largestContentBytes - 9
    /// The step in which `takeWrittenBytes` counts. It is well below `ConnectionLimits.writableBytes`.
    private static let writtenStep: Int = 256 << 10
    /// The maximum capacity of an empty batch that is kept for reuse.
    private static let keptCapacity: Int = 1 << 18

    private var batch: [UInt8] = []
    private var queue: FairQueue<Lane, Entry> = .init()
    /// The size of the queued messages on the wire.
    private var queuedBytes: Int = 0
    private var writtenBytes: Int = 0
    /// The bytes that belong to no capability, until the driver takes their number.
    var controlBytes: Int

    init(controlBytes: Int = 0) { self.controlBytes = controlBytes }

    var bytes: Int { batch.count + queuedBytes }
    var hasQueued: Bool { !queue.isEmpty }

    /// Appends bytes of the key exchange.
    mutating func append(handshake bytes: [UInt8]) {
        batch += bytes
        controlBytes += bytes.count
    }

    /// Frames a message of the base protocol, ahead of all queued ones.
    mutating func append(code: UInt64, payload: [UInt8], _ codec: inout FrameCodec?) {
        let before = batch.count
        seal(Entry(code: code, payload: payload, countedBytes: 0), &codec)
        controlBytes += batch.count - before
    }

    /// - Parameter payload: that of the message, in the form for this peer, and at most `maxPayloadBytes`.
    mutating func append(_ message: OutboundMessage, code: UInt64, payload: [UInt8], _ codec: inout FrameCodec?) {
        let entry = Entry(code: code, payload: payload, countedBytes: message.frameBytes)
        guard hasQueued || batch.count + payload.count > Self.batchBytes else { return seal(entry, &codec) }
        let weight =
            switch message.uploadClass {
            case .control: 1
            case .relay: 4
            case .serving: 16
            }
        let size = FrameCodec.frameBytes(payload: payload.count)
        queuedBytes += size
        queue.append(entry, to: Lane(capability: message.capability, weight: weight), cost: size * weight) {
            $0.capability == message.capability && ($0.weight < weight || !message.endedStreams.isEmpty)
        }
    }

    /// Counts a message that the peer doesn't take as written.
    mutating func drop(_ message: OutboundMessage) { writtenBytes += message.frameBytes }

    /// Frames queued messages until the batch has `limit` bytes, or at least one message.
    mutating func fillBatch(upTo limit: Int = batchBytes, _ codec: inout FrameCodec?) {
        while let next = queue.first, batch.isEmpty || next.payload.count <= limit - batch.count {
            _ = queue.popFirst()
            queuedBytes -= FrameCodec.frameBytes(payload: next.payload.count)
            seal(next, &codec)
        }
    }

    mutating func takeBatch() -> [UInt8] { exchange(&batch, with: []) }

    /// Lends the batch, and empties it.
    mutating func takeBatch<R>(_ body: (UnsafeRawBufferPointer) -> R) -> R {
        defer { batch.removeAll(keepingCapacity: batch.capacity <= Self.keptCapacity) }
        return batch.withUnsafeBytes(body)
    }

    mutating func takeWrittenBytes() -> Int { writtenBytes < Self.writtenStep ? 0 : exchange(&writtenBytes, with: 0) }

    /// Frees an empty batch.
    mutating func releaseMemory() { if batch.isEmpty { batch = [] } }

    /// Drops all output.
    mutating func removeAll() { self = SendQueue(controlBytes: controlBytes) }

    private mutating func seal(_ entry: Entry, _ codec: inout FrameCodec?) {
        writtenBytes += entry.countedBytes
        // Sealing fails only for a payload above `maxPayloadBytes`.
        try? codec?.seal(code: entry.code, payload: entry.payload.span, into: &batch)
    }
}
