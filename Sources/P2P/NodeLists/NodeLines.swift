package import NodeRecord

/// The nodes in a text, as people keep them: one on each line or several, in quotes or not, with other columns of a spreadsheet
/// beside them and a title above, or as a list in JSON. `#` begins a comment.
package enum NodeLines {
    /// A node or a list of nodes, and its line, counted from 1.
    package struct Entry: Hashable, Sendable {
        package let line: Int
        package let node: Node
    }

    package enum Node: Hashable, Sendable {
        case enode(EnodeURL)
        case record(NodeRecord)
        case list(NodeListURL)
    }

    /// The maximum length of a word that isn't a node. A node whose beginning is mistyped is longer, as it has a key.
    private static let maxWord = 48

    /// Reads all nodes.
    ///
    /// - Throws: for the first node that is malformed, and for a line without any, unless only titles are above it.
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
        // Titles above nothing are no titles.
        if entries.isEmpty, let firstTitle { throw NodeLinesError(line: firstTitle, reason: .noNode) }
        return entries
    }

    /// Columns of spreadsheets, quotes of JSON and of word processors, angle brackets of mails.
    private static func isBetweenWords(_ character: Character) -> Bool {
        character.isWhitespace || ",;|\"'`<>“”„‘’\u{feff}\u{200b}".contains(character)
    }

    /// The node that a word is; nil if it is none.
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

/// Why a line of a text has no valid node.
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
