import Foundation
import StarlingFaults
import StarlingGenesis

/// Follows the logs of a cluster's nodes, for their warnings and errors.
package struct LogWarnings {
    /// Each log, with the number of its bytes that have been read.
    private var logs: [(path: String, offset: UInt64)]
    private var isReadable: Bool = false

    init(_ status: ControlReply) {
        logs = status.nodes.prefix(status.names.ownCount).map { ("\(status.folder)/\($0.name).log", 0) }
    }

    /// Returns the warnings since the last call; nil if no log has a line in the text format.
    mutating func take() -> [(node: Int, text: String)]? {
        var warnings: [(node: Int, text: String)] = []
        for node in logs.indices {
            for line in newLines(of: node) {
                // The time, the level and the message.
                let fields = line.split(separator: " ", maxSplits: 2)
                guard fields.count == 3, ["info", "warning", "error", "critical"].contains(fields[1]) else { continue }
                isReadable = true
                let text = fields[2].trimmingCharacters(in: .whitespaces)
                // The cluster itself causes this warning, by running its test keys on public addresses.
                if fields[1] != "info", !text.hasPrefix(NetworkDefinition.publicSignersWarning) {
                    warnings.append((node, text))
                }
            }
        }
        return isReadable ? warnings : nil
    }

    private mutating func newLines(of node: Int) -> [Substring] {
        guard let file = FileHandle(forReadingAtPath: logs[node].path) else { return [] }
        defer { try? file.close() }
        guard (try? file.seek(toOffset: logs[node].offset)) != nil, let unread = try? file.readToEnd(),
            let end = unread.lastIndex(of: UInt8(ascii: "\n"))
        else { return [] }
        logs[node].offset += UInt64(end + 1)
        return String(decoding: unread[..<end], as: UTF8.self).split(separator: "\n")
    }
}
