package import StarlingNodeRecord

/// A lenient parser for text files that list nodes.
///
/// A line may have several nodes, with or without quotes, and other spreadsheet columns. Title lines may precede the
/// first node, and a JSON array works too. `#` begins a comment.
package enum NodeLines {
    /// A node or a node list URL, with its line number, counted from 1.
    package struct Entry: Hashable, Sendable {
        package let line: Int
        package let node: Node
    }

    package enum Node: Hashable, Sendable {
        case enode(EnodeURL)
        case record(NodeRecord)
        case list(NodeListURL)
    }

    /// The maximum length of a word that is skipped as not being a node. A longer one is an error: it is probably a
    /// node with a mistyped scheme, because it is long enough to contain a key.
    private static let maxWord = 48

    /// Reads all nodes.
    ///
    /// - Throws: for the first malformed node, and for a line without a node unless it is a title. A title precedes the
    ///   first node and has no colon.
    package static func read(_ text: String) throws(NodeLinesError) -> [Entry] {
        var entries: [Entry] = []
        var firstTitle: Int?
        for (index, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = line.prefix { $0 != "#" }.split(whereSeparator: isBetweenWords)
            guard words.contains(where: { $0 != "[" && $0 != "]" }) else { continue }
            var hasNode = false
            for word in words {
                do throws(NodeLinesError.Reason) {
                    guard let node = try node(word) else { continue }
                    entries.append(Entry(line: index + 1, node: node))
                    hasNode = true
                } catch {
                    throw NodeLinesError(line: index + 1, reason: error)
                }
            }
            guard !hasNode else { continue }
            guard entries.isEmpty, !line.contains(":") else { throw NodeLinesError(line: index + 1, reason: .noNode) }
            firstTitle = firstTitle ?? index + 1
        }
        // If no node follows, the supposed titles are errors.
        if entries.isEmpty, let firstTitle { throw NodeLinesError(line: firstTitle, reason: .noNode) }
        return entries
    }

    /// Whether a character separates words: whitespace, CSV separators, straight and typographic quotes, the angle
    /// brackets that emails put around URLs, and zero-width characters.
    private static func isBetweenWords(_ character: Character) -> Bool {
        character.isWhitespace || ",;|\"'`<>“”„‘’\u{feff}\u{200b}".contains(character)
    }

    /// Parses a word as a node or a node list URL; nil for an unrelated word.
    private static func node(_ word: Substring) throws(NodeLinesError.Reason) -> Node? {
        let start = word.prefix(10).lowercased()
        if start.hasPrefix("enr:") {
            do { return .record(try NodeRecord(text: "enr:" + word.dropFirst(4))) } catch { throw .record(error) }
        }
        if start.hasPrefix("enode:") {
            do { return .enode(try EnodeURL(word)) } catch { throw .enode(error) }
        }
        if start.hasPrefix("enrtree:") {
            do { return .list(try NodeListURL("enrtree" + word.dropFirst(7))) } catch { throw .list(error) }
        }
        guard word.count <= maxWord else { throw .noNode }
        return nil
    }
}

/// An error in one line of a text that `NodeLines` reads.
package struct NodeLinesError: Error, Hashable, Sendable, CustomStringConvertible {
    package enum Reason: Error, Hashable, Sendable {
        case noNode
        case enode(EnodeURL.ParseError)
        case record(NodeRecordError)
        case list(NodeListError)
    }

    /// Counted from 1.
    package let line: Int
    package let reason: Reason

    package var description: String {
        switch reason {
        case .noNode: "line \(line) is not an enode URL, a node record (enr:…) or a node list (enrtree://…)"
        case .enode(let error): "the enode URL in line \(line) isn't valid: \(error)"
        case .record(let error): "the node record in line \(line) isn't valid: \(error)"
        case .list(let error): "line \(line): \(error)"
        }
    }
}
