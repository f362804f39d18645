/// A key-value pair of a TOML file.
package struct TOMLEntry: Hashable {
    /// The parts of the key, those of its table first: `port` in `[http]` is `["http", "port"]`.
    package let key: [String]
    package let value: TOMLValue
    package let line: Int
}

package enum TOMLValue: Hashable {
    case text(String)
    /// The digits with a sign, a fraction or an exponent. Hexadecimal, octal and binary integers are converted to
    /// decimal.
    case number(String)
    case boolean(Bool)
    case list([TOMLValue])
}

/// An error in a TOML file, with its line number.
package struct TOMLError: Error, Hashable {
    package let line: Int
    package let problem: String
    /// The key that has a value, and was used as a table too.
    package var tableWithValue: [String]?
}
