/// Why a node can't be recorded, or a record can't be replayed to its end. The description is one sentence for the user.
package enum RecordError: Error, Equatable, Sendable, CustomStringConvertible {
    /// A part of the node that a replay couldn't make again.
    case unrecordable(String)
    case unwritable(path: String, reason: String)
    case inUse(path: String)
    /// The sentence of the reader of files.
    case unreadable(String)
    case noRecord(path: String)
    case otherFormat(path: String)
    case damaged(path: String, offset: Int)
    /// A part of the recorded node that the replay wasn't given.
    case lacking(String)
    /// The node can't be opened, as the recorded one couldn't.
    case notOpened(String)
    /// The replay does something else than the recorded node did.
    case differs(step: Int, what: String, how: String)

    package var description: String {
        switch self {
        case .unrecordable(let part): "a node with \(part) can't be recorded; run it without recording"
        case .unwritable(let path, let reason):
            "the recording \(path) can't be written (\(reason)); choose another path"
        case .inUse(let path): "another node is writing the recording \(path); give each node its own file"
        case .unreadable(let text): text
        case .noRecord(let path): "\(path) is not a node recording; check the path"
        case .otherFormat(let path):
            "the recording \(path) has an unsupported format; replay it with the version that wrote it"
        case .damaged(let path, let offset):
            "the recording \(path) is damaged or truncated at byte \(offset); only the steps before that can be replayed"
        case .lacking(let part): "the recorded node had \(part); replay it with the binary that recorded it"
        case .notOpened(let why): "the recorded node could not be opened: \(why)"
        case .differs(let step, let what, let how): "step \(step) (\(what)) differs: \(how)"
        }
    }
}
