/// The layout of a record:
///
///     file  = magic, version (1 byte), closed (1 byte), entries; after a crash, zeros
///     entry = length of the body (4 bytes, little-endian), its checksum (4 bytes), body
///     body  = kind (1 byte), fields
enum RecordFormat {
    static let magic = Array("starling record\n".utf8)
    /// It changes with each encoding and digest in this module.
    static let version: UInt8 = 6
    /// Earlier versions lack only settings and commands: 5 those of file selection and UDP trackers, 4 all of BitTorrent,
    /// 3 also those of transports, and 2 also those of admission, sentries and slow links.
    static let readableVersions: ClosedRange<UInt8> = 2...version
    /// The position of the byte that is 1 once the record has its last entry.
    static let closedOffset = magic.count + 1
    static let prefixBytes = 8
    /// Twice the largest genesis file.
    static let maxBodyBytes = 512 << 20
    /// The asker of what the home loop asks. Others are the ids of jobs, which begin at 1.
    static let home: UInt64 = 0

    static func checksum(_ body: UnsafeRawBufferPointer) -> UInt32 { UInt32(truncatingIfNeeded: Digest.of(body)) }
}

enum EntryKind: UInt8, Field {
    /// A `RecordHeader`. The opening of the node begins.
    case header
    /// Its time since the start, and a `NodeInput`. A step of the home loop begins.
    case input
    /// The step of the home loop has ended: an `EffectMark` for each effect, and the node's deadline.
    case handled
    /// The id of a job.
    case jobBegan, jobEnded
    /// The asker, the digest of a `Question`, a `StorageError` or none, and then the value.
    case answer
    /// Why recording has stopped; nothing if the node has.
    case end
}
