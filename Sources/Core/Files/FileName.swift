import StarlingLibC

/// Names of files that aren't UTF-8, as old systems have them: `kühl` in Latin-1. Swift replaces such bytes in the program's
/// arguments, so the name would be another.
package enum FileName {
    /// The arguments that aren't UTF-8, and the values of options among them (`--genesis=NAME`), by the text that Swift makes of
    /// them. Empty where two have the same text.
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

    /// Whether the path is the name that the user gave. If not, a file can be read, but no folder can be used: what is in it
    /// would get another path.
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
