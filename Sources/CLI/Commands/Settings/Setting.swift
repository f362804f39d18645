import StarlingCommandSupport
import StarlingFiles

/// The source of an option's value.
enum SettingSource: Hashable, CustomStringConvertible {
    case commandLine
    case variable(String)
    case file(String, line: Int)

    /// The file's path or the environment variable's name.
    var name: String {
        switch self {
        case .commandLine: "command line"
        case .variable(let name), .file(let name, _): name
        }
    }

    var description: String {
        if case .file(let path, let line) = self { "\(path):\(line)" } else { name }
    }
}

/// An invalid setting, with its source if that is known.
struct SettingError: Error, Hashable, CustomStringConvertible {
    let source: SettingSource?
    let problem: String

    /// The line in the config file, for sorting; 0 for other sources.
    var line: Int { if case .file(_, let line)? = source { line } else { 0 } }

    var description: String { (source.map { "\($0): " } ?? "") + problem }
}

/// The value that one source gives an option.
struct Setting: Hashable {
    /// Groups of alternative options. Setting one overrides the whole group in sources of lower precedence.
    private static let alternatives: [Set<String>] = [
        ["network", "genesis"], ["nodekey", "nodekeyhex"], ["dns", "no-dns"], ["engine-port", "no-engine"],
        ["checkpoint", "unsafe-follow"],
    ]

    let option: OptionDefinition
    let value: TOMLValue
    let source: SettingSource
    /// The equivalent command-line arguments. A flag that is off and has no inverse has none.
    let arguments: [String]

    init(flag entry: OptionTable.Entry, isSet: Bool, from source: SettingSource) {
        let isOn: Bool = isSet != entry.isInverse
        (option, value, self.source) = (entry.option, .boolean(isOn), source)
        arguments = (isOn ? option.name : option.inverseName).map { ["--\($0)"] } ?? []
    }

    /// Creates a setting from a value on the command line.
    init(_ option: OptionDefinition, argument: String) {
        (self.option, value, source, arguments) = (option, .text(argument), .commandLine, option.arguments([argument]))
    }

    /// Creates a setting from a value in a config file or an environment variable, which must match the option's kind.
    ///
    /// - Parameter key: how error messages refer to the option.
    init(
        _ entry: OptionTable.Entry, _ value: TOMLValue, as key: String, from source: SettingSource
    ) throws(SettingError) {
        func invalid(_ problem: String) -> SettingError { SettingError(source: source, problem: "\(key) \(problem)") }
        let option: OptionDefinition = entry.option
        let values: [TOMLValue]
        switch (option.kind, value) {
        case (.flag, .boolean(let isSet)):
            self = Setting(flag: entry, isSet: isSet, from: source)
            return
        case (.flag, .text("true")), (.flag, .text("false")): throw invalid("must be true or false, without quotes")
        case (.flag, _): throw invalid("must be true or false")
        case (.single, .list) where !option.isCommaSeparated: throw invalid("takes one value, not a list")
        case (.repeated, .list([])) where option.isCommaSeparated: values = [.text("")]
        case (.repeated, .list([])): throw invalid("is an empty list, which has no effect; remove it")
        case (_, .list(let list)): values = list
        case (_, .text), (_, .number), (_, .boolean): values = [value]
        }
        let texts: [String] = values.compactMap { $0.text(isPath: option.isPath) }
        guard texts.count == values.count else {
            throw invalid("takes a value (\(option.valueName)), not true or false")
        }
        (self.option, self.value, self.source) = (option, value, source)
        arguments = option.arguments(option.isRepeated ? texts : [texts.joined(separator: ",")])
    }

    /// The names of the options that this setting overrides in sources of lower precedence.
    var overriddenNames: Set<String> {
        // A flag that is off doesn't override its alternatives.
        arguments.isEmpty ? [option.name] : Self.alternatives.first { $0.contains(option.name) } ?? [option.name]
    }

    /// The values as text.
    var texts: [String] {
        switch value {
        case .text(let text), .number(let text): [text]
        case .boolean: []
        case .list(let values):
            values.compactMap { if case .text(let text) = $0 { text } else { nil } }
        }
    }
}

extension TOMLValue {
    /// Returns the value as a command-line argument, or nil for a Boolean or a list.
    ///
    /// - Parameter isPath: whether to expand a leading `~`, as a shell does.
    fileprivate func text(isPath: Bool) -> String? {
        switch self {
        case .text(let text): isPath && text.hasPrefix("~") ? UserPath.expandingTilde(text) : text
        case .number(let digits): digits
        case .boolean, .list: nil
        }
    }
}
