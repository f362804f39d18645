import StarlingLibC

/// Recovers command-line paths that aren't UTF-8, such as `kühl` in Latin-1. Swift replaces their invalid bytes, so the
/// resulting string names a different file.
package enum FileName {
    /// The original bytes of each argument or option value (`--genesis=NAME`) that isn't UTF-8, keyed by Swift's
    /// repaired string. If two different arguments have the same key, the value is an empty C string.
    private static let originals: [String: [CChar]] = {
        var names: [String: [CChar]] = [:]
        for index in 0..<Int(CommandLine.argc) {
            guard let argument = CommandLine.unsafeArgv[index] else { continue }
            let bytes = Array(UnsafeBufferPointer(start: argument, count: strlen(argument) + 1))
            let value = bytes.firstIndex(of: CChar(UInt8(ascii: "="))).map { Array(bytes[($0 + 1)...]) }
            for name in [bytes] + (value.map { [$0] } ?? []) {
                let text = String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
                guard !text.utf8.elementsEqual(name.dropLast().map(UInt8.init(bitPattern:))) else { continue }
                names[text] = names[text].map { $0 == name ? name : [0] } ?? name
            }
        }
        return names
    }()

    /// Whether the string has exactly the bytes that the user passed. If not, it works for reading a file, but not as a
    /// directory, because paths built from it lose the original bytes.
    package static func isExact(_ path: String) -> Bool { originals[path] == nil }

    /// Calls `body` with the path as the user gave it.
    static func withOriginal<Result>(_ path: String, _ body: (UnsafePointer<CChar>) -> Result) -> Result {
        guard let original = originals[path] else { return path.withCString(body) }
        return original.withUnsafeBufferPointer { buffer in
            guard let start = buffer.baseAddress else { return path.withCString(body) }
            return body(start)
        }
    }
}
