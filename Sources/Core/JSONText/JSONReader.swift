/// A recursive-descent parser for untrusted JSON (RFC 8259) or JSON5.
package struct JSONReader {
    /// The accepted syntax and the resource limits. The defaults are those of JSON-RPC.
    package struct Options: Sendable {
        package var syntax: Syntax
        /// The maximum number of levels, including the top-level value. It protects the stack.
        package var maxDepth: Int
        /// The maximum number of values. Without it, 5 MiB of `0,0,0…` would need 100 MiB of memory.
        package var maxValues: Int
        package var duplicateKeys: DuplicateKeys
        /// Whether to reject numbers above `maxSafeInteger` in magnitude.
        package var requiresSafeNumbers: Bool
        /// Polled after every 1,024 values. Parsing stops when it returns true.
        package var isCancelled: (@Sendable () -> Bool)?

        package init(
            syntax: Syntax = .json, maxDepth: Int = 64, maxValues: Int = 500_000,
            duplicateKeys: DuplicateKeys = .allowed, requiresSafeNumbers: Bool = false
        ) {
            self.syntax = syntax
            self.maxDepth = maxDepth
            self.maxValues = maxValues
            self.duplicateKeys = duplicateKeys
            self.requiresSafeNumbers = requiresSafeNumbers
        }
    }

    package enum Syntax: Sendable {
        case json
        /// JSON5 (spec.json5.org). Numbers are converted to the description of a `Double`, which may be `inf` or `nan`.
        case json5
    }

    /// How to treat a key that occurs twice in one object.
    package enum DuplicateKeys: Sendable {
        case allowed
        case rejected
    }

    /// JavaScript's `Number.MAX_SAFE_INTEGER`. Above it, a `Double` can't distinguish consecutive integers.
    package static let maxSafeInteger: UInt64 = 1 << 53 - 1

    private let options: Options
    private var scanner: JSONScanner
    private var valueCount: Int = 0
    private var recordsPositions: Bool = false
    private var positions: [LocatedJSON.Position] = []

    /// Creates a reader for a file with one or more top-level values. It skips a leading byte order mark.
    package init(file text: [UInt8], options: Options) {
        self.init(text, from: text.starts(with: "\u{feff}".utf8) ? 3 : 0, options: options)
    }

    private init(_ text: [UInt8], from offset: Int, options: Options) {
        self.options = options
        self.scanner = JSONScanner(text, from: offset, isJSON5: options.syntax == .json5)
    }

    /// Parses a text that contains exactly one value, without recording positions.
    package static func read(_ text: [UInt8], options: Options = Options()) throws(JSONError) -> JSON {
        var reader: JSONReader = JSONReader(text, from: 0, options: options)
        let value: JSON = try reader.value(depth: 0)
        try reader.scanner.skipSpace()
        try reader.expectEnd()
        return value
    }

    /// Parses a file that contains exactly one value, and records positions for error messages.
    package static func read(file text: [UInt8], options: Options) throws(JSONError) -> LocatedJSON {
        var reader: JSONReader = JSONReader(file: text, options: options)
        let value: LocatedJSON = try reader.next()
        try reader.expectEnd()
        return value
    }

    /// Parses the next top-level value. The reader retains nothing of it, so a long sequence needs little memory.
    package mutating func next() throws(JSONError) -> LocatedJSON {
        recordsPositions = true
        defer { positions = [] }
        try scanner.skipSpace()
        let value: JSON = try value(depth: 0)
        try scanner.skipSpace()
        return LocatedJSON(value, positions: positions)
    }

    /// Whether the whole text has been consumed.
    package var isAtEnd: Bool { scanner.next == nil }

    /// Throws unless the whole text has been consumed.
    package func expectEnd() throws(JSONError) {
        guard isAtEnd else { throw scanner.error(.trailingText) }
    }

    private mutating func value(depth: Int, keyOffset: Int? = nil) throws(JSONError) -> JSON {
        let index: Int = positions.count
        guard depth < options.maxDepth else { throw scanner.error(.tooDeep) }
        guard valueCount < options.maxValues else { throw scanner.error(.tooManyValues) }
        valueCount += 1
        if valueCount.isMultiple(of: 1024), options.isCancelled?() == true { throw scanner.error(.cancelled) }
        try scanner.skipSpace()
        let start: Int = scanner.offset
        if recordsPositions { positions.append(LocatedJSON.Position(keyOffset: keyOffset ?? start, offset: start)) }
        let value: JSON =
            if scanner.take(UInt8(ascii: "{")) {
                try object(depth: depth, start: start)
            } else if scanner.take(UInt8(ascii: "[")) {
                try array(depth: depth, start: start)
            } else {
                try scalar()
            }
        if recordsPositions { positions[index].nextSibling = positions.count }
        return value
    }

    private mutating func scalar() throws(JSONError) -> JSON {
        let value: JSON = try scanner.scalar()
        if options.requiresSafeNumbers, case .number(let text) = value {
            guard let number = Double(text), abs(number) <= Double(Self.maxSafeInteger) else {
                throw scanner.expected("a number with a magnitude below 2^53")
            }
        }
        return value
    }

    private mutating func object(depth: Int, start: Int) throws(JSONError) -> JSON {
        var members: [JSON.Member] = []
        var keyOffsets: [String: Int] = [:]
        while try scanner.advance(until: UInt8(ascii: "}"), openedAt: start, isFirst: members.isEmpty) {
            let (key, offset): (String, Int) = try scanner.key()
            if options.duplicateKeys == .rejected, let first = keyOffsets.updateValue(offset, forKey: key) {
                throw JSONError(.duplicateKey(key, first: first), at: offset)
            }
            members.append(JSON.Member(key, try value(depth: depth + 1, keyOffset: offset)))
        }
        return .object(members)
    }

    private mutating func array(depth: Int, start: Int) throws(JSONError) -> JSON {
        var elements: [JSON] = []
        while try scanner.advance(until: UInt8(ascii: "]"), openedAt: start, isFirst: elements.isEmpty) {
            elements.append(try value(depth: depth + 1))
        }
        return .array(elements)
    }
}
