/// A key of a file with its value.
struct TOMLEntry: Hashable {
    /// The parts of the key, those of its table first: `port` in `[http]` is `["http", "port"]`.
    let key: [String]
    let value: TOMLValue
    let line: Int
}

enum TOMLValue: Hashable {
    case text(String)
    /// The digits with a sign, a fraction or an exponent. Hexadecimal and other integers are decimal here.
    case number(String)
    case boolean(Bool)
    case list([TOMLValue])
}

/// What is wrong in a line.
struct TOMLError: Error, Hashable {
    let line: Int
    let problem: String
    /// The key that has a value, and was used as a table too.
    var tableWithValue: [String]?
}
