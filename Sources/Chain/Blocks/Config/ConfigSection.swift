/// A section of a genesis file's config that has no `ChainConfig` property: the settings of a consensus engine, such as
/// `"rotation": {"period": 1}`.
public struct ConfigSection: Hashable, Sendable, ExpressibleByDictionaryLiteral {
    /// The numbers of at most 64 bits, by key as written.
    public var numbers: [String: UInt64]
    /// The other values as JSON, by key as written.
    public var others: [String: String]

    public init(numbers: [String: UInt64] = [:], others: [String: String]) {
        self.numbers = numbers
        self.others = others
    }

    public init(dictionaryLiteral elements: (String, UInt64)...) {
        self.init(numbers: Dictionary(elements) { $1 }, others: [:])
    }

    /// The number under a key, whose case is ignored; nil if there is none.
    public subscript(key: String) -> UInt64? {
        numbers[key] ?? numbers.first { $0.key.lowercased() == key.lowercased() }?.value
    }
}
