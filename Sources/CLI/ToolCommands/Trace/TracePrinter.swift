import Foundation
import StarlingCommandSupport
import StarlingJSONRPC
import StarlingPrimitives

/// Formats a trace, and records the route of a followed transaction or block.
struct TracePrinter {
    /// The first message about the subject at one node.
    private struct Arrival {
        let line: TraceLine
        /// 0 for a node that sent the subject before it had received it.
        let hop: Int
    }

    /// The number of messages that were shown.
    private(set) var count: Int = 0
    private(set) var lost: Int = 0

    /// The names of nodes, by node ID.
    private let names: [String: String]
    private let showsNodes: Bool
    private let isJSON: Bool
    private var subject: String?
    private var arrivals: [Arrival] = []

    /// - Parameter follow: a hash, a block number, or `transaction` for the first one that appears.
    init(names: [String: String], showsNodes: Bool, follow: String?, isJSON: Bool) {
        self.names = names
        self.showsNodes = showsNodes
        self.isJSON = isJSON
        subject = follow
    }

    static func describe(_ subject: String) -> String {
        subject == "transaction" ? "the next transaction" : UInt64(subject) == nil ? subject : "block \(subject)"
    }

    /// Returns a line without control characters; nil for a message about another transaction than the followed one.
    ///
    /// - Parameter width: the number of columns at which to cut the line.
    mutating func text(for line: TraceLine, width: Int?) -> String? {
        if line.lost > 0 {
            lost += line.lost
            return isJSON
                ? json(line)
                : "\(line.node.visible) dropped \(counted(line.lost, "message")); read faster, or add a filter"
        }
        if let hashes = line.json["transactions"]?.array?.compactMap(\.string) {
            if subject == "transaction" { subject = hashes.first }
            guard hashes.contains(subject ?? "") else { return nil }
        }
        count += 1
        if subject != nil, !arrivals.contains(where: { $0.line.nodeID == line.nodeID }) {
            let senderHop: Int = arrivals.first { $0.line.nodeID == line["peer"] }?.hop ?? 0
            arrivals.append(Arrival(line: line, hop: line.isSent ? 0 : senderHop + 1))
        }
        guard !isJSON else { return json(line) }
        let kind: String = "\(line["capability"]) \(line["message"])"
        let size: String = Self.size(line.bytes)
        let start: String =
            "\(Self.clock(line.time)) \(showsNodes ? line.node + " " : "")\(line.isSent ? ">" : "<") \(peer(of: line)) "
        let text: String = (start + kind.padding(to: 29 - size.count) + size + " " + line["summary"]).visible
        guard let width, text.count > width else { return text }
        return text.prefix(max(0, width - 2)) + ".."
    }

    /// A table of when and how each node first heard of the subject; empty if there is none.
    var route: String {
        guard let subject, let first = arrivals.first else { return "" }
        let rows: [String] = arrivals.map { arrival in
            let line: TraceLine = arrival.line
            let delay: String = String(format: "+%.1f ms", line.time - first.line.time)
            let way: String =
                line.isSent ? "origin" : "from \(peer(of: line)), \(line["capability"]) \(line["message"])"
            return "  " + line.node.padding(to: 10) + "hop \(arrival.hop)".padding(to: 8) + delay.padding(to: 13) + way
        }
        return (["", "Route of \(Self.describe(subject)):"] + rows).map { $0.visible + "\n" }.joined()
    }

    private func peer(of line: TraceLine) -> String { names[line["peer"]] ?? String(line["peer"].prefix(8)) }

    private func json(_ line: TraceLine) -> String {
        var members: [JSON.Member] = [.init("node", .string(line.node))]
        if let name = names[line["peer"]] { members.append(.init("peerName", .string(name))) }
        if case .object(let rest) = line.json { members += rest }
        return String(decoding: JSON.object(members).encoded, as: UTF8.self).visibleJSON
    }

    private static func clock(_ time: Double) -> String {
        let day: Int = Int(time) % 86_400_000
        return String(
            format: "%02ld:%02ld:%02ld.%03ld", day / 3_600_000, day / 60_000 % 60, day / 1000 % 60, day % 1000)
    }

    private static func size(_ bytes: Int) -> String {
        bytes < 10_000 ? "\(bytes)B" : bytes < 10_000_000 ? "\(bytes / 1000)kB" : "\(bytes / 1_000_000)MB"
    }
}
