/// A word of the command line, split at its first `=`.
struct ArgumentToken: Hashable, ExpressibleByStringLiteral {
    /// The text before the `=`, with its dashes, or the whole word.
    var name: String
    /// The text after the `=`, which may be empty. Nil if the word has no `=`.
    let value: String?

    init(_ text: String) {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        name = String(parts[0])
        value = parts.count == 2 ? String(parts[1]) : nil
    }

    init(stringLiteral text: String) { self.init(text) }

    /// Splits each word of a command line.
    static func tokenize(_ arguments: [String]) -> [ArgumentToken] { arguments.map { ArgumentToken($0) } }

    /// The whole word.
    var text: String { value.map { "\(name)=\($0)" } ?? name }

    /// The name without its dashes, if it begins with two.
    var longName: String? { name.hasPrefix("--") ? String(name.dropFirst(2)) : nil }

    var nonEmptyValue: String? { value == "" ? nil : value }
}
