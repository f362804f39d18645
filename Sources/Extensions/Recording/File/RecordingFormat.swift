/// The layout of a recording:
///
///     file  = magic, version (1 byte), closed (1 byte), entries; after a crash, zeros
///     entry = length of the body (4 bytes, little-endian), its checksum (4 bytes), body
///     body  = kind (1 byte), fields
enum RecordingFormat {
    static let magic = Array("starling record\n".utf8)
    /// Increment it whenever an encoding or digest in this module changes.
    static let version: UInt8 = 12
    /// The offset of the flag that is set to 1 after the last entry is written.
    static let closedOffset = magic.count + 1
    static let prefixBytes = 8
    /// Twice the largest genesis file.
    static let maxBodyBytes = 512 << 20
    /// The requester ID of the home loop. All other requesters are job IDs, which start at 1.
    static let home: UInt64 = 0

    static func checksum(_ body: UnsafeRawBufferPointer) -> UInt32 { UInt32(truncatingIfNeeded: Digest.of(body)) }
}

enum EntryKind: UInt8, Field {
    /// A `RecordingHeader`. Begins the step that opens the node.
    case header
    /// The time since the start, and a `NodeInput`. Begins a step of the home loop.
    case input
    /// An `EffectDigest` for each effect, and the node's deadline. Ends a step of the home loop.
    case handled
    /// The id of a job.
    case jobBegan, jobEnded
    /// The requester, the digest of an `IORequest`, an optional `StorageError`, and the value.
    case response
    /// The reason why recording stopped; nil after a clean shutdown.
    case end
}
