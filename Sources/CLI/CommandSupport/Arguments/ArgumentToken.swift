/// A word of the command line, split at its first `=`.
package struct ArgumentToken: Hashable, ExpressibleByStringLiteral {
    /// The text before the `=`, with its dashes, or the whole word.
    package var name: String
    /// The text after the `=`, which may be empty. Nil if the word has no `=`.
    let value: String?

    package init(_ text: String) {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        name = String(parts[0])
        value = parts.count == 2 ? String(parts[1]) : nil
    }

    package init(stringLiteral text: String) { self.init(text) }

    /// Splits each word of a command line.
    package static func tokenize(_ arguments: [String]) -> [ArgumentToken] { arguments.map { ArgumentToken($0) } }

    /// The whole word.
    package var text: String { value.map { "\(name)=\($0)" } ?? name }

    /// The name without its dashes, if it begins with two.
    package var longName: String? { name.hasPrefix("--") ? String(name.dropFirst(2)) : nil }

    package var nonEmptyValue: String? { value == "" ? nil : value }
}
