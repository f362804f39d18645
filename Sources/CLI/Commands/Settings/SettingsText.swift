import StarlingCluster
import StarlingCommandSupport

/// Formats settings as TOML that `--config` accepts.
enum SettingsText {
    private static let width = 100

    /// All options of a subcommand with their explanations, each commented out.
    static func template(_ table: OptionTable) -> String {
        let command = "\(Program.name) \(table.name)"
        var text = """
            # Options of '\(command)'. Remove the # before a key to set it, then validate with
            # '\(Program.name) config check\(table.name == "node" ? "" : " --for \(table.name)") FILE'. \
            '\(command) --config FILE' reads the file.

            """
        let sections = sections(table.options)
        for section in sections {
            text += sections.count == 1 ? "" : "\n\n# --- \(section.title) ---\n"
            for option in section.options {
                text += "\n" + Console.wrapped(option.help, width: width).map { "# \($0)\n" }.joined()
                text += "#\(option.key) = \(option.example)\n"
            }
        }
        return text
    }

    /// The effective configuration, with the source of each value. Options without a default that aren't set are left
    /// out.
    static func current(_ settings: Settings) -> String {
        var text =
            "# Effective configuration of '\(Program.name) \(settings.table.name)'. Defaults are commented out.\n"
        for section in sections(settings.table.options) {
            let lines = section.options.compactMap { line($0, settings) }
            if !lines.isEmpty { text += "\n# \(section.title)\n" + lines.joined(separator: "\n") + "\n" }
        }
        return text
    }

    private static func line(_ option: OptionDefinition, _ settings: Settings) -> String? {
        let given = settings.settings.filter { $0.option == option }
        guard let setting = given.first else { return option.defaultText.map { "#\(option.key) = \($0)" } }
        // The occurrences of a repeatable option form one list. For any other option, the last one wins.
        let value =
            option.isRepeated && given.count > 1 ? .list(given.map(\.value)) : given.last?.value ?? setting.value
        let assignment =
            option.isSecret(value.literal)
            ? "#\(option.key) is set, and hidden here" : "\(option.key) = \(value.literal)"
        return assignment.padding(to: 40) + " # \(setting.source)"
    }

    private static func sections(_ options: [OptionDefinition]) -> [(title: String, options: [OptionDefinition])] {
        var sections: [(title: String, options: [OptionDefinition])] = []
        for option in options where option.name != ConfigOptions.name {
            let title = option.section ?? "Other options"
            if let index = sections.firstIndex(where: { $0.title == title }) {
                sections[index].options.append(option)
            } else {
                sections.append((title, [option]))
            }
        }
        return sections
    }
}

extension OptionDefinition {
    /// The default in TOML, or nil if there is no fixed default.
    fileprivate var defaultText: String? {
        switch kind {
        case .flag(let isOn, _): "\(isOn)"
        case .single(let text?): (isCommaSeparated ? TOMLValue.list([.text(text)]) : .text(text)).literal
        case .single(nil), .repeated: nil
        }
    }

    /// The default in TOML, or else a placeholder.
    fileprivate var example: String {
        if let defaultText { return defaultText }
        if !isRepeated, !isCommaSeparated { return "\"<\(valueName)>\"" }
        return "[\"<\(valueName.prefix { $0 != "," })>\"]"
    }
}

extension TOMLValue {
    /// The value in TOML. Text that is a number is written as one, because options take both.
    var literal: String {
        switch self {
        case .number(let digits): digits
        case .boolean(let value): "\(value)"
        case .list(let values): "[" + values.map(\.literal).joined(separator: ", ") + "]"
        case .text(let text):
            if case .number(text)? = TOMLValue(word: text) {
                text
            } else {
                "\"" + text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").visibleEscapes + "\""
            }
        }
    }
}

extension String {
    /// The text with its control characters as TOML escapes.
    fileprivate var visibleEscapes: String {
        unicodeScalars.map { scalar in
            guard scalar.value < 0x20 || scalar.value == 0x7f else { return String(scalar) }
            let digits = String(scalar.value, radix: 16)
            return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
        }.joined()
    }
}
