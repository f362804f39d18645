/// A failure to record a node or to replay a recording. The description is one sentence for the user.
package enum RecordingError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The node has a component that a replay couldn't reconstruct.
    case unrecordable(String)
    case unwritable(path: String, reason: String)
    case inUse(path: String)
    /// The file reader's error message.
    case unreadable(String)
    case notARecording(path: String)
    case unsupportedFormat(path: String)
    case damaged(path: String, offset: Int)
    /// The replay wasn't given a component of the recorded node.
    case missingComponent(String)
    /// The node failed to open, as it did in the recording.
    case notOpened(String)
    /// The replay diverges from the recording.
    case differs(step: Int, what: String, how: String)

    package var description: String {
        switch self {
        case .unrecordable(let part): "a node with \(part) can't be recorded; run it without recording"
        case .unwritable(let path, let reason):
            "the recording \(path) can't be written (\(reason)); choose another path"
        case .inUse(let path): "another node is writing the recording \(path); give each node its own file"
        case .unreadable(let text): text
        case .notARecording(let path): "\(path) is not a node recording; check the path"
        case .unsupportedFormat(let path):
            "the recording \(path) has an unsupported format; replay it with the version that wrote it"
        case .damaged(let path, let offset):
            "the recording \(path) is damaged or truncated at byte \(offset); only the steps before that can be replayed"
        case .missingComponent(let part): "the recorded node had \(part); replay it with the binary that recorded it"
        case .notOpened(let why): "the recorded node could not be opened: \(why)"
        case .differs(let step, let what, let how): "step \(step) (\(what)) differs: \(how)"
        }
    }
}
