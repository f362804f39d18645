/// The reason that a text was rejected, and the position of the problem.
package struct JSONError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Reason: Hashable, Sendable {
        /// Another token was expected. The value is a noun phrase, such as `a digit`.
        case expected(String)
        /// A JSON5 token is invalid, or a bracket is never closed. The value is a complete message.
        case malformed(String)
        /// There is more text after the value.
        case trailingText
        /// A key occurs twice in an object. `first` is the offset of its first occurrence.
        case duplicateKey(String, first: Int)
        /// The nesting exceeds `JSONReader.Options.maxDepth`.
        case tooDeep
        /// The number of values exceeds `JSONReader.Options.maxValues`.
        case tooManyValues
        /// `JSONReader.Options.isCancelled` has returned true.
        case cancelled
    }

    package let reason: Reason
    /// The byte offset from the start of the text.
    package let offset: Int

    package init(_ reason: Reason, at offset: Int) {
        self.reason = reason
        self.offset = offset
    }

    package var description: String {
        switch reason {
        case .expected, .malformed, .trailingText, .duplicateKey: "invalid JSON at byte \(offset)"
        case .tooDeep: "its arrays and objects are nested too deeply"
        case .tooManyValues: "it has too many values"
        case .cancelled: "parsing was cancelled"
        }
    }
}
