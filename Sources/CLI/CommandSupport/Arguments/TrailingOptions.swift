/// The node options after the `--` of `cluster`. They are parsed as values of a private option, because
/// ArgumentParser's completion scripts would mistake a subcommand for a positional argument.
package enum TrailingOptions {
    package static let name: String = "trailing-node-option"

    /// Returns the arguments with that option in place of `--`.
    package static func replace(in arguments: [String]) -> [String] {
        guard let end = arguments.firstIndex(of: "--") else { return arguments }
        let option = OptionDefinition(names: [name], kind: .repeated, valueName: "option", help: "")
        return arguments[..<end] + option.arguments(Array(arguments[(end + 1)...]))
    }
}
