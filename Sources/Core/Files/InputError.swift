import StarlingLibC

/// Why an input file can't be read. The description is one sentence for the user.
package struct InputError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Kind and path of the file: `the key file nodekey`.
    package let file: String
    /// The rest of the message after `file`: `can't be read: permission denied`.
    package let problem: String
    /// Whether there is no such file.
    package let isMissing: Bool

    init(_ kind: InputKind, _ path: String, _ problem: String, isMissing: Bool = false) {
        (file, self.problem, self.isMissing) = ("\(kind.name) \(path)", problem, isMissing)
    }

    /// - Parameter number: the `errno` value.
    init(_ kind: InputKind, _ path: String, number: Int32) {
        self.init(kind, path, "can't be read: \(Self.words(number))", isMissing: number == ENOENT)
    }

    static func tooLarge(_ kind: InputKind, _ path: String) -> InputError {
        let (size, unit) = kind.maxBytes < 1 << 20 ? (kind.maxBytes >> 10, "KiB") : (kind.maxBytes >> 20, "MiB")
        return InputError(kind, path, "is too large: the limit is \(size) \(unit); check the path")
    }

    static func notText(_ kind: InputKind, _ path: String) -> InputError {
        InputError(kind, path, "is not UTF-8 text; check the path, or save it as UTF-8")
    }

    package var description: String { "\(file) \(problem)" }

    /// Describes an `errno` value.
    package static func words(_ number: Int32) -> String {
        switch number {
        case ENOENT: "no such file or directory"
        case EACCES, EPERM: "permission denied"
        case ENOTDIR: "a component of the path is not a directory"
        case EEXIST: "a file of this name exists"
        case EISDIR: "it is a directory, not a file"
        default: String(cString: strerror(number))
        }
    }
}
