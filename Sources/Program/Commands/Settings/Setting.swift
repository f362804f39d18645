import Foundation

/// Where a value is from.
enum SettingSource: Hashable, CustomStringConvertible {
    case commandLine
    case variable(String)
    case file(String, line: Int)

    /// The file or variable.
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

/// What is wrong with a setting, in one sentence for the user, after the place.
struct SettingMistake: Error, Hashable, CustomStringConvertible {
    let source: SettingSource?
    let problem: String

    /// The line, for the order in which a reader meets the mistakes of a file.
    var line: Int { if case .file(_, let line)? = source { line } else { 0 } }

    var description: String { (source.map { "\($0): " } ?? "") + problem }
}

/// The value that one source gives an option.
struct Setting: Hashable {
    /// Options that answer the same question: the answer of a stronger source takes the place of all of them.
    private static let alternatives: [Set<String>] = [
        ["network", "genesis"], ["nodekey", "nodekeyhex"], ["dns", "no-dns"], ["engine-port", "no-engine"],
        ["checkpoint", "unsafe-follow"],
    ]

    let option: ProgramOption
    let value: TOMLValue
    let source: SettingSource
    /// The setting as it would be typed. A flag that is off and has no name for that has no words.
    let words: [String]

    /// - Parameter key: what the user calls the option.
    init(
        _ entry: OptionTable.Entry, _ value: TOMLValue, as key: String, from source: SettingSource
    ) throws(SettingMistake) {
        func wrong(_ problem: String) -> SettingMistake { SettingMistake(source: source, problem: "\(key) \(problem)") }
        let option = entry.option
        (self.option, self.source) = (option, source)
        guard !option.isFlag else {
            guard case .boolean(let isSet) = value else { throw wrong("must be true or false, without quotes") }
            let isOn = isSet != entry.isOpposite
            self.value = .boolean(isOn)
            words = isOn ? ["--\(option.name)"] : option.opposite.map { ["--\($0)"] } ?? []
            return
        }
        let values: [TOMLValue]
        if case .list(let list) = value { values = list } else { values = [value] }
        guard option.isList || value == values.first else { throw wrong("takes one value, not a list") }
        guard !option.isRepeating || !values.isEmpty else {
            throw wrong("is an empty list, which has no effect; remove it")
        }
        let texts = values.compactMap { $0.text(isPath: option.isPath) }
        guard texts.count == values.count else { throw wrong("takes a value (\(option.valueName)), not true or false") }
        self.value = value
        words = option.words(option.isRepeating ? texts : [texts.joined(separator: ",")])
    }

    /// The names of the options that weaker sources don't decide any more.
    var decided: Set<String> {
        // A flag that is off answers nothing but its own question.
        words.isEmpty ? [option.name] : Self.alternatives.first { $0.contains(option.name) } ?? [option.name]
    }
}

extension TOMLValue {
    /// What would be typed; nil for what can't be.
    ///
    /// - Parameter isPath: whether `~` is the user's folder, as a shell would have it.
    fileprivate func text(isPath: Bool) -> String? {
        switch self {
        case .text(let text): isPath && text.hasPrefix("~") ? NSString(string: text).expandingTildeInPath : text
        case .number(let digits): digits
        case .boolean, .list: nil
        }
    }
}
