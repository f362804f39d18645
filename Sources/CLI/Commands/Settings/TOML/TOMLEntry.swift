/// A key-value pair of a TOML file.
struct TOMLEntry: Hashable {
    /// The parts of the key, those of its table first: `port` in `[http]` is `["http", "port"]`.
    let key: [String]
    let value: TOMLValue
    let line: Int
}

enum TOMLValue: Hashable {
    case text(String)
    /// The digits with a sign, a fraction or an exponent. Hexadecimal, octal and binary integers are converted to
    /// decimal.
    case number(String)
    case boolean(Bool)
    case list([TOMLValue])
}

/// An error in a TOML file, with its line number.
struct TOMLError: Error, Hashable {
    let line: Int
    let problem: String
    /// The key that has a value, and was used as a table too.
    var tableWithValue: [String]?
}
