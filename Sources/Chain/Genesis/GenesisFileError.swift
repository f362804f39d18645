import StarlingFiles
import StarlingPrimitives

/// Why a file is not a valid genesis; `description` is one sentence for the author of the file.
public enum GenesisFileError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file doesn't exist or can't be read.
    case unreadable(file: String)
    /// The text is not valid JSON from this position on.
    case notJSON(at: FilePosition, expected: String)
    /// A key, address or slot that occurs twice in an object, perhaps in different spellings.
    case duplicate(at: FilePosition, key: String, firstLine: Int)
    /// A key is missing; the position is that of the object.
    case missing(at: FilePosition, key: String)
    /// The value of a key is not allowed.
    case invalid(at: FilePosition, key: String, expected: String)
    /// A fork is set to a block or time before a fork that must precede it, or that fork is not set.
    case forkOrder(at: FilePosition, fork: String, mustFollow: String)

    /// Converts a read error. Any problem other than a missing file is reported at line 1, column 1.
    init(_ error: InputError, file: String) {
        self =
            error.isMissing
            ? .unreadable(file: file)
            : .invalid(
                at: FilePosition(file: file, line: 1, column: 1), key: "the file",
                expected: "a genesis; it \(error.problem)")
    }

    /// The message, with control characters escaped, because keys in the file are untrusted.
    public var description: String { sentence.visible }

    private var sentence: String {
        switch self {
        case .unreadable(let file): "\(file): there is no such file, or it can't be read."
        case .notJSON(let at, let expected): "\(at): invalid JSON, expected \(expected)."
        case .duplicate(let at, let key, let firstLine):
            "\(at): \(key) is given twice, first in line \(firstLine); remove one of them."
        case .missing(let at, let key): "\(at): \(key) is missing."
        case .invalid(let at, let key, let expected): "\(at): \(key) must be \(expected)."
        case .forkOrder(let at, let fork, let mustFollow):
            "\(at): config.\(fork) is set, so config.\(mustFollow) must be set and not be later."
        }
    }
}
