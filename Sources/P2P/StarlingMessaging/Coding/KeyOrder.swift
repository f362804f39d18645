/// How one half of a `Codable` conformance has used its keys, compared with the order of their declaration.
///
/// A program that only sends a type may implement `init(from:)` with `fatalError`, and one that only receives it may do
/// so with `encode(to:)`. That can't be tested without trapping, so the other half is called only on this evidence.
struct KeyOrder {
    /// The evidence that allows a call of the other half.
    enum Evidence {
        /// This half is handwritten and its keys are synthesized, so the other half is synthesized too.
        case synthesized
        /// This half is irregular, so the value probably doesn't survive without its keys.
        case irregular
    }

    /// The type of the last key that was out of sequence; nil if none was.
    private(set) var strayType: Any.Type?
    /// Whether a key came after a later one, or twice.
    private(set) var isReversed: Bool = false
    /// Whether a key isn't a case of a plain enum.
    private(set) var isDynamic: Bool = false
    private var skipsFirst: Bool = false

    /// The index of a key's case. An enum without associated values is stored as that index.
    static func index<Key: CodingKey>(of key: Key) -> Int? {
        MemoryLayout<Key>.size > 1 ? nil : withUnsafeBytes(of: key) { Int($0.first ?? 0) }
    }

    /// - Parameter next: the index that the key's container expects.
    mutating func record<Key: CodingKey>(_ key: Key, isNamed: Bool = false, next: inout Int) {
        guard let index = Self.index(of: key) else { return isDynamic = true }
        defer { next = index + 1 }
        // A synthesized enum names just one of its cases.
        guard index < next || (index > next && !isNamed) else { return }
        strayType = Key.self
        if index < next { isReversed = true }
        if next == 0 { skipsFirst = true }
    }

    /// An enum that has a tag first, and then only the keys of its case, is regular.
    func isIrregular(for value: Any) -> Bool {
        strayType != nil && (isReversed || skipsFirst || Mirror(reflecting: value).displayStyle != .enum)
    }

    /// Whether the stray key's type has the form that the compiler generates: private, and without raw values.
    var hasSynthesizedKeys: Bool {
        guard let strayType, !(strayType is any RawRepresentable.Type) else { return false }
        return String(reflecting: strayType).hasSuffix(").CodingKeys")
    }
}
