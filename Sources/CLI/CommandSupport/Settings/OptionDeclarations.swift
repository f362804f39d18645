package import ArgumentParser
import Synchronization

/// Collects a command's option definitions, which ArgumentParser doesn't expose.
///
/// Initializing a command runs the initializer of each `@Option`, `@Flag` and `@OptionGroup`. Those in this file declare the option
/// to ArgumentParser, and also to the current collector. An option with any other initializer exists only on the command line.
final class OptionDeclarations: Sendable {
    @TaskLocal fileprivate static var current: OptionDeclarations?

    fileprivate let options: Mutex<[OptionDefinition]> = Mutex([])

    /// Returns the options of a command or group, in the order of their declarations.
    static func options(of type: any ParsableArguments.Type) -> [OptionDefinition] {
        let collector = OptionDeclarations()
        $current.withValue(collector) { _ = type.init() }
        return collector.options.withLock { $0 }
    }
}

/// Reports an option to the collector, if there is one, and returns ArgumentParser's form of it. A one-letter name is a short name.
private func declare(
    _ names: [String], _ kind: OptionDefinition.Kind, _ value: String?, _ help: String, restricts: Bool = false
) -> (name: NameSpecification, help: ArgumentHelp) {
    if let collector = OptionDeclarations.current {
        let option = OptionDefinition(
            names: names.filter { $0.count > 1 }, kind: kind, valueName: value ?? names[0], help: help,
            restricts: restricts)
        collector.options.withLock { $0.append(option) }
    }
    let elements: [NameSpecification.Element] = names.map {
        $0.utf8.count == 1 ? .customShort(Character($0)) : .customLong($0)
    }
    return (NameSpecification(elements), ArgumentHelp(help, valueName: value))
}

extension Option {
    package init(
        wrappedValue: Value, _ names: String..., value: String, restricts: Bool = false, help: String,
        completion: CompletionKind? = nil
    )
    where Value: ExpressibleByArgument {
        let text = wrappedValue.defaultValueDescription
        let option = declare(names, .single(default: text.isEmpty ? nil : text), value, help, restricts: restricts)
        self.init(wrappedValue: wrappedValue, name: option.name, help: option.help, completion: completion)
    }

    package init<Wrapped: ExpressibleByArgument>(
        _ names: String..., value: String, restricts: Bool = false, help: String, completion: CompletionKind? = nil
    ) where Value == Wrapped? {
        let option = declare(names, .single(default: nil), value, help, restricts: restricts)
        self.init(name: option.name, help: option.help, completion: completion)
    }

    package init(
        wrappedValue: Value, _ names: String..., value: String, help: String, completion: CompletionKind? = nil,
        transform: @escaping @Sendable (String) throws -> Value
    ) {
        let option = declare(names, .single(default: nil), value, help)
        self.init(
            wrappedValue: wrappedValue, name: option.name, help: option.help, completion: completion,
            transform: transform)
    }

    package init<Wrapped>(
        _ names: String..., value: String, help: String, completion: CompletionKind? = nil,
        transform: @escaping @Sendable (String) throws -> Wrapped
    ) where Value == Wrapped? {
        let option = declare(names, .single(default: nil), value, help)
        self.init(name: option.name, help: option.help, completion: completion, transform: transform)
    }

    package init(
        wrappedValue: Value, _ names: String..., value: String, parsing: ArrayParsingStrategy = .singleValue,
        help: String, completion: CompletionKind? = nil
    ) where Value == [String] {
        let option = declare(names, .repeated, value, help)
        self.init(
            wrappedValue: wrappedValue, name: option.name, parsing: parsing, help: option.help, completion: completion)
    }
}

extension Flag where Value == Bool {
    /// - Parameter hasInverse: whether `--no-NAME` turns the flag off.
    package init(wrappedValue: Bool, _ name: String, hasInverse: Bool = false, restricts: Bool = false, help: String) {
        let flag = declare(
            [name], .flag(default: wrappedValue, inverseName: hasInverse ? "no-" + name : nil), nil, help,
            restricts: restricts)
        if hasInverse {
            self.init(wrappedValue: wrappedValue, name: flag.name, inversion: .prefixedNo, help: flag.help)
        } else {
            self.init(wrappedValue: wrappedValue, name: flag.name, help: flag.help)
        }
    }
}

extension OptionGroup {
    /// - Parameter section: the title in `--help` and in config file templates; nil to stay in the enclosing section.
    package init(section: String?) {
        self.init(title: section ?? "")
        guard let collector = OptionDeclarations.current else { return }
        for var option in OptionDeclarations.options(of: Value.self) {
            option.section = section ?? option.section
            collector.options.withLock { [option] in $0.append(option) }
        }
    }
}
