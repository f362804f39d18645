import StarlingJSONText
import StarlingPrimitives

/// A value of a genesis file together with its key and position, for error messages.
struct GenesisField {
    let source: GenesisSource
    /// The path of keys from the top, joined with dots; empty for the whole document.
    let key: String
    /// Nil if the key is absent; `offset` is then that of the object.
    let json: LocatedJSON?
    let offset: Int

    init(_ source: GenesisSource, document: LocatedJSON) {
        self.init(source: source, key: "", json: document, offset: document.offset)
    }

    private init(source: GenesisSource, key: String, json: LocatedJSON?, offset: Int) {
        self.source = source
        self.key = key
        self.json = json
        self.offset = offset
    }

    /// Whether the key has a value other than null.
    var isPresent: Bool {
        if case .some(.null) = json?.value { false } else { json != nil }
    }

    var isObject: Bool { if case .object? = json?.value { true } else { false } }

    /// Whether the value is absent, null, false, 0 or empty.
    var isOff: Bool {
        switch json?.value {
        case .bool(let flag): !flag
        case .array(let elements): elements.isEmpty
        case .object(let members): members.isEmpty
        case .string(""), .null, .none: true
        case .string, .number: (try? uint256())?.isZero ?? false
        }
    }

    var position: FilePosition { source.position(of: offset) }

    func invalid(_ expected: String) -> GenesisFileError { .invalid(at: position, key: name, expected: expected) }

    func duplicate(of first: GenesisField) -> GenesisFileError {
        .duplicate(at: position, key: name, firstLine: first.position.line)
    }

    private var name: String { key.isEmpty ? "the document" : key }

    private func present() throws(GenesisFileError) -> JSON {
        guard isPresent, let json else { throw .missing(at: position, key: name) }
        return json.value
    }

    // MARK: Containers

    // A setting must not be repeated, because clients disagree on which value to use. JSON has no comments, so published
    // files put them under keys that no client reads, and those may be repeated.

    /// The value of a key of this object. The case of keys is ignored, as by Go's decoder: some files have `mixhash`.
    func member(_ name: String) throws(GenesisFileError) -> GenesisField {
        guard case .object = try present() else { throw invalid("an object") }
        let lowercased: String = name.lowercased()
        var count: Int = 0
        let member: LocatedJSON? = json?.member { $0.lowercased() == lowercased }
        let repetition: LocatedJSON? = json?.member { key in
            if key.lowercased() == lowercased { count += 1 }
            return count == 2
        }
        if let member, let repetition { throw keyed(name, repetition).duplicate(of: keyed(name, member)) }
        return GenesisField(source: source, key: path(name), json: member, offset: member?.offset ?? offset)
    }

    /// Whether a key can't be a setting of any client or consensus engine, such as `comment`, `_note` or `//`.
    static func isComment(_ key: String) -> Bool {
        key.lowercased() == "comment" || key.first.map { $0.isASCII && ($0.isPunctuation || $0.isSymbol) } == true
    }

    /// As `allMembers`, for an object that is read whole. Only a comment may be repeated.
    func members() throws(GenesisFileError) -> [(name: String, field: GenesisField)] {
        let members = try allMembers()
        var indices: [String: Int] = [:]
        for (index, (name, field)) in members.enumerated() where !Self.isComment(name) {
            let key = name.lowercased()
            if let first = indices.updateValue(index, forKey: key) { throw field.duplicate(of: members[first].field) }
        }
        return members
    }

    /// The members in the order of the file, with the keys as written; their positions are those of the keys.
    func allMembers() throws(GenesisFileError) -> [(name: String, field: GenesisField)] {
        guard case .object = try present() else { throw invalid("an object") }
        return json?.mapMembers { ($0, keyed($0, $1)) } ?? []
    }

    private func keyed(_ name: String, _ value: LocatedJSON) -> GenesisField {
        GenesisField(source: source, key: path(name), json: value, offset: value.keyOffset)
    }

    /// The value as text, for a consensus engine that reads it itself.
    func settingText() throws(GenesisFileError) -> String {
        try checkRepetitions()
        return json?.value.settingText ?? "null"
    }

    private func checkRepetitions() throws(GenesisFileError) {
        let children = isObject ? try members().map(\.field) : json?.elements == nil ? [] : try elements()
        for child in children { try child.checkRepetitions() }
    }

    /// The elements of this array.
    func elements() throws(GenesisFileError) -> [GenesisField] {
        guard let elements = json?.elements else { throw invalid("a list") }
        return elements.enumerated().map { index, element in
            GenesisField(source: source, key: "\(key)[\(index)]", json: element, offset: element.offset)
        }
    }

    private func path(_ name: String) -> String { key.isEmpty ? name : key + "." + name }

    // MARK: Numbers

    /// A JSON number, or a string with a number in decimal or, after `0x`, in hexadecimal.
    func uint256() throws(GenesisFileError) -> UInt256 {
        let text: String?
        switch try present() {
        case .string(let string): text = string
        case .number(let digits): text = digits
        case .object, .array, .bool, .null: text = nil
        }
        guard let number = text.flatMap({ UInt256($0) }) else {
            throw invalid("a whole number of at most 256 bits, in decimal or in hexadecimal after 0x")
        }
        return number
    }

    func uint64() throws(GenesisFileError) -> UInt64 {
        guard let number = try uint256().uint64 else { throw invalid("a number of at most 64 bits") }
        return number
    }

    func uint64(in range: ClosedRange<UInt64>, _ expected: String) throws(GenesisFileError) -> UInt64 {
        guard let number = try uint256().uint64, range.contains(number) else { throw invalid(expected) }
        return number
    }

    func bool() throws(GenesisFileError) -> Bool {
        guard case .bool(let flag) = try present() else { throw invalid("true or false") }
        return flag
    }

    // MARK: Bytes

    func string() throws(GenesisFileError) -> String? {
        if case .string(let text) = try present() { text } else { nil }
    }

    /// Hexadecimal digits with or without `0x`.
    func bytes() throws(GenesisFileError) -> [UInt8] {
        guard let bytes = try string().flatMap({ [UInt8](hex: $0) }) else {
            throw invalid("a string of hexadecimal digits, two for each byte")
        }
        return bytes
    }

    func fixedBytes<Value: FixedBytes>(_ type: Value.Type = Value.self) throws(GenesisFileError) -> Value {
        guard let value = Value(try bytes()) else {
            throw invalid("a string of \(2 * Value.byteCount) hexadecimal digits")
        }
        return value
    }

    // MARK: Values that may be absent

    func optional<Value>(
        _ read: (GenesisField) throws(GenesisFileError) -> Value
    ) throws(GenesisFileError) -> Value? {
        isPresent ? try read(self) : nil
    }
}
