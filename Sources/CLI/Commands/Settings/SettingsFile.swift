import Foundation
import StarlingCommandSupport
import StarlingFiles

/// The settings of a file in TOML.
struct SettingsFile {
    /// The config file that operators edit for the Debian package's service.
    static let ofOperator = "/etc/starling/config.toml"

    /// The files that the service reads, if it is installed: the packaged defaults, and then the operator's file.
    static var ofService: [String] {
        guard FileManager.default.fileExists(atPath: ofOperator) else { return [] }
        return ["/usr/share/starling/service.toml", ofOperator].filter { FileManager.default.fileExists(atPath: $0) }
    }

    private(set) var settings: [Setting] = []
    private(set) var errors: [SettingError] = []

    init(_ path: String, _ table: OptionTable) {
        do throws(InputError) {
            read(try InputFile.textBytes(path, .settings), path, table)
        } catch {
            errors = [SettingError(source: nil, problem: "\(error)")]
        }
    }

    /// - Parameter text: UTF-8 with LF at the end of each line.
    init(_ text: [UInt8], named path: String, _ table: OptionTable) { read(text, path, table) }

    private mutating func read(_ text: [UInt8], _ path: String, _ table: OptionTable) {
        if let foreign = ForeignConfig(text) {
            return errors.append(SettingError(source: nil, problem: foreign.message(path: path)))
        }
        do throws(TOMLError) {
            for entry in try TOMLReader.read(text) {
                do throws(SettingError) {
                    try add(entry, from: .file(path, line: entry.line), table)
                } catch {
                    errors.append(error)
                }
            }
        } catch {
            // If a key is both a value and a table, such as `http = false` beside `[http]`, suggest the key to use.
            let option = error.tableWithValue.flatMap { table.entry($0.joined(separator: "."))?.option }
            let advice = option.map { "; write \($0.key) = … instead" } ?? ""
            errors.append(SettingError(source: .file(path, line: error.line), problem: error.problem + advice))
        }
    }

    private mutating func add(
        _ entry: TOMLEntry, from source: SettingSource, _ table: OptionTable
    ) throws(SettingError) {
        let key = entry.key.joined(separator: ".")
        guard let found = table.entry(key) else {
            throw SettingError(source: source, problem: table.unknown(key, nearest: table.nearestKey(to: key)))
        }
        guard found.option.name != ConfigOptions.name else {
            throw SettingError(
                source: source, problem: "a config file can't include another one; pass --config once per file")
        }
        if let earlier = settings.first(where: { $0.option == found.option }) {
            throw SettingError(source: source, problem: "\(key) is the same option as the one at \(earlier.source)")
        }
        settings.append(try Setting(found, entry.value, as: key, from: source))
    }
}
