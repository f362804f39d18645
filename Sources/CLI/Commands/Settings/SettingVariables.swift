import Foundation
import StarlingCommandSupport
import StarlingNodeCommands

/// The settings in environment variables, such as `STARLING_HTTP_PORT`.
struct SettingVariables {
    static let prefix: String = OptionDefinition.variablePrefix
    /// This variable has two meanings: the file of `--genesis`, or a directory of networks, which isn't a setting.
    private static let genesis = "STARLING_GENESIS"
    /// The variables of the systemd unit and of `simulate`, which aren't options.
    static let reserved: Set<String> = ["STARLING_OPTIONS", "STARLING_SCENARIOS"]

    private(set) var settings: [Setting] = []
    private(set) var errors: [SettingError] = []
    /// Warnings about variables that have no effect. They aren't errors, because other software shares the environment:
    /// a container image may set `STARLING_VERSION`.
    private(set) var warnings: [String] = []
    /// The variables of options that are set to the empty string, as container tools do if their own variable is missing.
    private(set) var empty: [(name: String, option: OptionDefinition)] = []

    init(_ environment: [String: String], _ table: OptionTable) {
        for (name, value) in Self.candidates(environment) {
            guard !value.isEmpty else {
                if let entry = table.entry(variable: name) { empty.append((name, entry.option)) }
                continue
            }
            guard let entry = table.entry(variable: name) else {
                let restriction: String? = table.variable(meantBy: name, where: \.isProtective)
                let problem: String = table.unknown(name, nearest: restriction ?? table.nearestVariable(to: name))
                // Ignoring a misspelled restriction would run the node without it.
                if restriction != nil, OptionTable.owner(of: name) == nil {
                    errors.append(SettingError(source: nil, problem: problem))
                } else {
                    warnings.append("\(problem) It has no effect.")
                }
                continue
            }
            if name == Self.genesis {
                switch Self.isFolder(value) {
                case nil:
                    errors.append(SettingError(source: .variable(name), problem: "\(value) doesn't exist"))
                    continue
                case true?: continue
                case false?: break
                }
            }
            do throws(SettingError) {
                if let earlier = settings.first(where: { $0.option == entry.option }) {
                    throw SettingError(
                        source: .variable(name),
                        problem: "it is the same option as \(earlier.source); set only one of them")
                }
                let typed = Self.value(value, of: entry.option)
                settings.append(try Setting(entry, typed, as: "it", from: .variable(name)))
            } catch {
                errors.append(error)
            }
        }
    }

    /// The variables that may be settings, sorted.
    private static func candidates(_ environment: [String: String]) -> [(name: String, value: String)] {
        environment.filter { name, value in
            name.hasPrefix(prefix) && !reserved.contains(name) && !isOfKubernetes(name, value)
        }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    static func areSet(in environment: [String: String]) -> Bool { !candidates(environment).isEmpty }

    /// Checks that a command which reads only its flags doesn't use another data directory than a node in this environment.
    static func checkDefaultDirectory(_ tokens: [ArgumentToken], environment: [String: String]) throws(SettingErrors) {
        func has(_ names: String...) -> Bool { tokens.contains { names.contains($0.name) } }
        guard tokens.count > 1, !has("--datadir", "-h", "--help", "help", "--version") else { return }
        let keys: [String] = ["DATADIR", "CONFIG"] + (has("--network", "--genesis") ? [] : ["NETWORK"])
        guard let name = keys.map({ prefix + $0 }).first(where: { environment[$0]?.isEmpty == false }) else {
            return
        }
        let problem: String = "'\(tokens[0].text)' reads only its flags; pass the node's --datadir"
        throw SettingErrors(errors: [SettingError(source: .variable(name), problem: problem)])
    }

    /// Removes the variables of options from this process, so that child processes don't inherit them. Otherwise a
    /// cluster's nodes would all use the same port and key.
    static func remove(from environment: [String: String], _ table: OptionTable) {
        for (name, value) in candidates(environment)
        where table.entry(variable: name) != nil || OptionTable.owner(of: name) != nil {
            if name != genesis || isFolder(value) == false { unsetenv(name) }
        }
    }

    /// Whether this is a variable that Kubernetes injects for a service whose name begins with "starling", such as
    /// `STARLING_PORT=tcp://10.0.0.1:8545`.
    private static func isOfKubernetes(_ name: String, _ value: String) -> Bool {
        name.contains("_SERVICE_HOST") || name.contains("_SERVICE_PORT")
            || name.contains("_PORT_") && name.contains(/_PORT_[0-9]+_(TCP|UDP|SCTP)/)
            || name.hasSuffix("_PORT") && value.contains("://")
    }

    /// Converts a variable's text to the equivalent config file value.
    private static func value(_ text: String, of option: OptionDefinition) -> TOMLValue {
        if option.isFlag {
            let booleans = [
                "true": true, "1": true, "yes": true, "on": true, "false": false, "0": false, "no": false, "off": false,
            ]
            return booleans[text.lowercased()].map { .boolean($0) } ?? .text(text)
        }
        return option.isRepeated ? .list(HTTPOptions.list(text).map { .text($0) }) : .text(text)
    }

    /// Returns whether the path is a directory; nil if it doesn't exist.
    private static func isFolder(_ path: String) -> Bool? {
        var isFolder: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isFolder) ? isFolder.boolValue : nil
    }
}

extension OptionDefinition {
    /// Whether the option restricts access or hides a node's address, so that its environment variable must not be ignored.
    var isProtective: Bool { restricts || ["proxy", "private-transactions", "private-peers"].contains(name) }
}
