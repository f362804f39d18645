import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingJSONRPC
import StarlingNodeRecord
import StarlingPrimitives

/// The file of an allowlist: one entry per line, a JSON array of them, or Besu's permissions file (TOML).
struct AllowlistFile<Entry: AllowlistEntry>: Sendable {
    private enum Format: Sendable {
        case lines, json
        /// With the name and line number of the list's key.
        case toml(key: String, line: Int)
    }

    /// The limit is far above the size of any real network, yet such a file still reloads quickly.
    static var maxEntries: Int { 100_000 }

    let path: String
    let text: String
    private var format: Format = .lines
    private(set) var entries: [Entry] = []
    /// The other settings of a TOML file, except for empty lists.
    private var others: [TOMLEntry] = []

    /// - Throws: an error that names the file, and the line if the content is invalid.
    init(path: String) throws { try self.init(path: path, text: InputFile.text(path, .allowlist)) }

    init(path: String, text: String) throws(SetupError) {
        (self.path, self.text) = (path, text)
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        let contents: [String] = lines.map { $0.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces) }
        let first: String = contents.first { !$0.isEmpty } ?? ""
        let items: [String]
        if first.hasPrefix("[") {
            (format, items) = (.json, try readJSON())
        } else if first.prefix(while: { $0 != ":" }).contains("=") {
            items = try readTOML()
        } else {
            items = contents.filter { !$0.isEmpty }
        }
        guard items.count <= Self.maxEntries else {
            throw SetupError("\(path) has \(items.count) entries, and the limit is \(Self.maxEntries)")
        }
        for item in items {
            do { entries.append(try Entry.parseEntry(item)) } catch {
                let index: Int? = contents.firstIndex { $0 == item || $0.contains("\"\(item)\"") }
                let line: String = (index ?? lines.firstIndex { $0.contains(item) }).map { ":\($0 + 1)" } ?? ""
                throw SetupError("\(path)\(line): \(error)")
            }
        }
    }

    /// Returns a warning for each other setting in the file that has no effect.
    ///
    /// - Parameter enforced: the keys of the lists that the node enforces.
    func warnings(enforced: [String]) -> [String] {
        others.compactMap { other in
            let key = other.key.joined(separator: ".")
            guard !enforced.contains(key) else { return nil }
            let option =
                Address.fileKeys.contains(key)
                ? Address.option : EnodeURL.fileKeys.contains(key) ? EnodeURL.option : nil
            return "\(path):\(other.line): \(key) is not enforced"
                + (option.map { "; pass the file to \($0) too" } ?? "")
        }
    }

    private func readJSON() throws(SetupError) -> [String] {
        let elements: [JSON]
        do { elements = try JSONReader.read(Array(text.utf8)).array ?? [] } catch {
            throw SetupError("\(path): invalid JSON: \(error)")
        }
        let items: [String] = elements.compactMap(\.string)
        guard items.count == elements.count else { throw SetupError("\(path): the array must contain only strings") }
        return items
    }

    private mutating func readTOML() throws(SetupError) -> [String] {
        let settings: [TOMLEntry]
        do { settings = try TOMLReader.read(Array(text.utf8)) } catch {
            throw SetupError("\(path):\(error.line): \(error.problem)")
        }
        let list: TOMLEntry? = settings.first { $0.key.count == 1 && Entry.fileKeys.contains($0.key[0]) }
        guard let list else { throw SetupError("\(path) has no \(Entry.fileKeys[0]) = [\"\(Entry.example)\"]") }
        others = settings.filter { $0 != list && $0.value != .list([]) }
        format = .toml(key: list.key[0], line: list.line)
        let wrongType: SetupError = SetupError("\(path):\(list.line): \(list.key[0]) must be a list of strings")
        guard case .list(let values) = list.value else { throw wrongType }
        return try values.map { value throws(SetupError) in
            guard case .text(let item) = value else { throw wrongType }
            return item
        }
    }

    /// Returns the file's text with its entries replaced by `changed`, in the same format. It keeps comments and other
    /// keys, except for comments inside a TOML list.
    func text(with changed: [Entry]) -> String {
        let list: String = "[" + changed.map { "\n  \"\($0)\"" }.joined(separator: ",") + "\n]"
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        switch format {
        case .json: return list + "\n"
        case .toml(let key, let line):
            let rest: String = lines.dropFirst(line - 1).joined(separator: "\n")
            let before: String = lines.prefix(line - 1).map { $0 + "\n" }.joined()
            return before + "\(key) = " + list + Self.afterList(in: rest)
        case .lines:
            let (old, new): (Set<Entry>, Set<Entry>) = (Set(entries), Set(changed))
            let kept: [Substring] = lines.dropLast(lines.last == "" ? 1 : 0).filter { line in
                let entry: Entry? = try? Entry.parseEntry(
                    line.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces))
                return entry.map(new.contains) ?? true
            }
            let result: [String] = kept.map(String.init) + changed.filter { !old.contains($0) }.map(\.description)
            // Even an empty list gets a newline, because `AllowlistWatch` treats an empty file as truncated.
            return result.joined(separator: "\n") + "\n"
        }
    }

    /// The text after the bracket that closes a TOML list of strings.
    private static func afterList(in text: String) -> Substring {
        // The character that ends the current string or comment.
        var terminator: Character?
        for index in text.indices {
            switch (terminator, text[index]) {
            case (nil, "]"): return text[text.index(after: index)...]
            case (nil, "#"): terminator = "\n"
            case (nil, "\""), (nil, "'"): terminator = text[index]
            default: if terminator == text[index] { terminator = nil }
            }
        }
        return "\n"
    }
}
