/// An error in decoding RLP.
public enum RLPError: Error, Hashable, Sendable {
    /// The input ends within an item.
    case truncated
    /// A length prefix that is longer than necessary, or a prefix before a single byte below 0x80.
    case nonCanonicalLength
    /// A number with leading zeros.
    case nonCanonicalInteger
    /// A number too large for its type.
    case integerOverflow
    /// The item is a list where a byte string or an integer is required.
    case expectedString
    /// The item is a byte string where a list is required.
    case expectedList
    /// A fixed-size byte string with the wrong length, in bytes.
    case wrongLength(expected: Int, found: Int)
    /// Elements or bytes after the expected end.
    case trailingBytes
    /// Lists nested deeper than the limit.
    case tooDeep
    /// A list with more elements, or a byte string with more bytes, than the caller's limit.
    case tooMany(limit: Int)
    /// A value that its type doesn't allow.
    case invalidValue
}

extension RLPError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .truncated: "the data ends in the middle of an item"
        case .nonCanonicalLength: "non-canonical length prefix"
        case .nonCanonicalInteger: "an integer has leading zeros"
        case .integerOverflow: "an integer is too large"
        case .expectedString: "expected a string, found a list"
        case .expectedList: "expected a list, found a string"
        case .wrongLength(let expected, let found): "expected a string of \(expected) bytes, found \(found)"
        case .trailingBytes: "trailing bytes after the last element"
        case .tooDeep: "lists are nested too deeply"
        case .tooMany(let limit): "there are more than \(limit) elements or bytes"
        case .invalidValue: "a value is not allowed"
        }
    }
}
