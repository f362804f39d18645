/// The reason why bytes aren't valid bencoding.
package enum BencodeError: Error, Hashable, Sendable, CustomStringConvertible {
    case truncated
    case unexpectedByte(offset: Int)
    case duplicateKey(offset: Int)
    case tooDeep
    case tooManyValues(limit: Int)

    package var description: String {
        switch self {
        case .truncated: "the bencoding ends too early"
        case .unexpectedByte(let offset): "invalid bencoding at byte \(offset)"
        case .duplicateKey(let offset): "a dictionary key is repeated at byte \(offset)"
        case .tooDeep: "the bencoding is nested more than \(BencodeReader.maxDepth) levels deep"
        case .tooManyValues(let limit): "the bencoding has more than \(limit) values"
        }
    }
}

/// Parses bencoding from an untrusted source, in linear time.
///
/// Numbers must be canonical. Dictionary keys may be in any order, because real torrents have unsorted ones, so hash or
/// verify the bytes as received (`rawValue`), never `Bencode.encoded` of a parsed value.
package struct BencodeReader {
    package static let maxDepth: Int = 32

    /// The bytes after the values read so far.
    package private(set) var rest: ArraySlice<UInt8>
    private let start: Int
    private let maxValues: Int
    private var valueCount: Int = 0

    /// - Parameter maxValues: bounds the memory, because a value of two bytes takes about 50 once it is parsed.
    package init(_ bytes: ArraySlice<UInt8>, maxValues: Int = 10_000) {
        (rest, start, self.maxValues) = (bytes, bytes.startIndex, maxValues)
    }

    /// Parses bytes that are exactly one value.
    package static func parse(_ bytes: ArraySlice<UInt8>, maxValues: Int = 10_000) throws(BencodeError) -> Bencode {
        var reader: BencodeReader = BencodeReader(bytes, maxValues: maxValues)
        let value: Bencode = try reader.read()
        guard reader.rest.isEmpty else { throw .unexpectedByte(offset: reader.offset) }
        return value
    }

    package mutating func read() throws(BencodeError) -> Bencode { try read(depth: 1) }

    /// Returns the encoded value at a path of keys through nested dictionaries, or nil if there is none.
    package consuming func rawValue(at path: String...) throws(BencodeError) -> ArraySlice<UInt8>? {
        for key in path {
            guard try skip("d") else { return nil }
            while true {
                if try skip("e") { return nil }
                if try readBytes().elementsEqual(key.utf8) { break }
                _ = try read()
            }
        }
        let before: ArraySlice<UInt8> = rest
        _ = try read()
        return before[..<rest.startIndex]
    }

    private var offset: Int { rest.startIndex - start }

    private mutating func read(depth: Int) throws(BencodeError) -> Bencode {
        valueCount += 1
        guard valueCount <= maxValues else { throw .tooManyValues(limit: maxValues) }
        guard depth <= Self.maxDepth else { throw .tooDeep }
        if try skip("i") { return .integer(try readNumber(isNegative: skip("-"), end: "e")) }
        if try skip("l") {
            var items: [Bencode] = []
            while try !skip("e") { items.append(try read(depth: depth + 1)) }
            return .list(items)
        }
        guard try skip("d") else { return .bytes(try readBytes()) }
        var entries: [[UInt8]: Bencode] = [:]
        while try !skip("e") {
            let (position, key): (Int, [UInt8]) = (offset, try readBytes())
            guard entries.updateValue(try read(depth: depth + 1), forKey: key) == nil else {
                throw .duplicateKey(offset: position)
            }
        }
        return .dictionary(entries)
    }

    private mutating func readBytes() throws(BencodeError) -> [UInt8] {
        let count: Int64 = try readNumber(isNegative: false, end: ":")
        guard count <= rest.count else { throw .truncated }
        defer { rest = rest.dropFirst(Int(count)) }
        return Array(rest.prefix(Int(count)))
    }

    private mutating func readNumber(isNegative: Bool, end: Unicode.Scalar) throws(BencodeError) -> Int64 {
        var (value, digits): (Int64, Int) = (0, 0)
        while true {
            if digits > 0, try skip(end) { return value }
            guard let byte = rest.first else { throw .truncated }
            let digit: Int64 = Int64(byte) - Int64(UInt8(ascii: "0"))
            let (tens, isLarge): (Int64, Bool) = value.multipliedReportingOverflow(by: 10)
            let (sum, overflows): (Int64, Bool) = tens.addingReportingOverflow(isNegative ? -digit : digit)
            let hasLeadingZero: Bool = digits > 0 && value == 0 || isNegative && sum == 0
            guard (0...9).contains(digit), !isLarge, !overflows, !hasLeadingZero else {
                throw .unexpectedByte(offset: offset)
            }
            (value, digits, rest) = (sum, digits + 1, rest.dropFirst())
        }
    }

    /// Consumes the next byte if it is this one.
    private mutating func skip(_ expected: Unicode.Scalar) throws(BencodeError) -> Bool {
        guard let byte = rest.first else { throw .truncated }
        guard byte == UInt8(ascii: expected) else { return false }
        rest = rest.dropFirst()
        return true
    }
}
