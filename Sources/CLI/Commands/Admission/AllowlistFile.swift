import Files
import Foundation
import NodeRPC
import NodeRecord

/// The file of `--allowlist`: one enode URL per line, a JSON array of them, or Besu's permissions file (TOML).
struct AllowlistFile: Sendable {
    private enum Format: Sendable {
        case lines, json
        /// With the name and line number of the list's key.
        case toml(key: String, line: Int)
    }

    /// Far above any real network, and quick to reload.
    static let maxEntries: Int = 100_000
    /// Besu's key, and its former name.
    private static let keys: [String] = ["nodes-allowlist", "nodes-whitelist"]

    let path: String
    let text: String
    private var format: Format = .lines
    private(set) var entries: [EnodeURL] = []
    private(set) var warnings: [String] = []

    /// - Throws: an error that names the file, and the line if the content is invalid.
    init(path: String) throws { try self.init(path: path, text: InputFile.text(path, .allowlist)) }

    init(path: String, text: String) throws(SetupError) {
        (self.path, self.text) = (path, text)
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        let contents: [String] = lines.map { $0.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces) }
        let first: String = contents.first { !$0.isEmpty } ?? ""
        let urls: [String]
        if first.hasPrefix("[") {
            (format, urls) = (.json, try readJSON())
        } else if first.prefix(while: { $0 != ":" }).contains("=") {
            urls = try readTOML()
        } else {
            urls = contents.filter { !$0.isEmpty }
        }
        guard urls.count <= Self.maxEntries else {
            throw SetupError("\(path) has \(urls.count) entries, and the limit is \(Self.maxEntries)")
        }
        for url in urls {
            do { entries.append(try EnodeURL(url)) } catch {
                let index: Int? = contents.firstIndex { $0 == url || $0.contains("\"\(url)\"") }
                let line: String = (index ?? lines.firstIndex { $0.contains(url) }).map { ":\($0 + 1)" } ?? ""
                throw SetupError("\(path)\(line): invalid enode URL: \(error)")
            }
        }
    }

    private func readJSON() throws(SetupError) -> [String] {
        let elements: [JSON]
        do { elements = try JSONReader.read(Array(text.utf8)).array ?? [] } catch {
            throw SetupError("\(path): invalid JSON: \(error)")
        }
        let urls: [String] = elements.compactMap(\.string)
        guard urls.count == elements.count else { throw SetupError("\(path): the array must contain only strings") }
        return urls
    }

    private mutating func readTOML() throws(SetupError) -> [String] {
        let settings: [TOMLEntry]
        do { settings = try TOMLReader.read(Array(text.utf8)) } catch {
            throw SetupError("\(path):\(error.line): \(error.problem)")
        }
        let nodes: TOMLEntry? = settings.first { $0.key.count == 1 && Self.keys.contains($0.key[0]) }
        guard let nodes else { throw SetupError("\(path) has no \(Self.keys[0]) = [\"enode://…\"]") }
        for other in settings where other != nodes && other.value != .list([]) {
            let key: String = other.key.joined(separator: ".")
            warnings.append("\(path):\(other.line): \(key) is not enforced; Starling uses only \(nodes.key[0])")
        }
        format = .toml(key: nodes.key[0], line: nodes.line)
        let wrongType: SetupError = SetupError("\(path):\(nodes.line): \(nodes.key[0]) must be a list of strings")
        guard case .list(let values) = nodes.value else { throw wrongType }
        return try values.map { value throws(SetupError) in
            guard case .text(let url) = value else { throw wrongType }
            return url
        }
    }

    /// Returns the file's text with other entries, in the same format. It keeps comments and other keys, except for
    /// comments inside a TOML list.
    func text(with changed: [EnodeURL]) -> String {
        let list: String = "[" + changed.map { "\n  \"\($0)\"" }.joined(separator: ",") + "\n]"
        let lines: [Substring] = text.split(separator: "\n", omittingEmptySubsequences: false)
        switch format {
        case .json: return list + "\n"
        case .toml(let key, let line):
            let rest: String = lines.dropFirst(line - 1).joined(separator: "\n")
            let before: String = lines.prefix(line - 1).map { $0 + "\n" }.joined()
            return before + "\(key) = " + list + Self.afterList(in: rest)
        case .lines:
            let (old, new): (Set<EnodeURL>, Set<EnodeURL>) = (Set(entries), Set(changed))
            let kept: [Substring] = lines.dropLast(lines.last == "" ? 1 : 0).filter { line in
                let entry: EnodeURL? = try? EnodeURL(line.prefix { $0 != "#" }.trimmingCharacters(in: .whitespaces))
                return entry.map(new.contains) ?? true
            }
            let result: [String] = kept.map(String.init) + changed.filter { !old.contains($0) }.map(\.description)
            // A file without any bytes counts as truncated.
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
