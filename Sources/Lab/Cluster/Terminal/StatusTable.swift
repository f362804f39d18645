import Foundation
import StarlingPrimitives

/// The lines of the live view, fitted to the size of the terminal.
struct StatusTable {
    /// The row of one node.
    struct Row {
        /// A coarse `NodeState`, in order of urgency. `silent` is not responding; `away` is paused or stopped on
        /// purpose.
        enum Level: Int, Comparable {
            case dead, silent, away, starting, up

            static func < (one: Level, other: Level) -> Bool { one.rawValue < other.rawValue }
        }

        var name: String
        var level: Level
        var state: NodeState
        /// How a dead node ended. This replaces the other columns.
        var note: String?
        var port: UInt16
        var host: IPAddress = .loopback
        /// The path of its IPC socket.
        var socket: String?
        var height: UInt64?
        var hash = ""
        var peers = 0
        var pending = 0
        var queued = 0
        var isWaitingToSign: Bool = false
        /// The propagation time of the last block to this node and the median, in milliseconds.
        var arrival: (last: Double, median: Double)?
        /// Why the node doesn't follow the chain although it responds.
        var condition: ClusterHealth.Condition?

        /// The text of the state column.
        var label: String { condition?.rawValue ?? state.rawValue }
        var url: String { "http://\(Endpoint(ip: host, port: port))" }
    }

    let rows: [Row]
    let size: Console.Size
    /// How another terminal starts `starling`.
    var command = "starling"
    var stall: ChainStall?
    /// False if blocks arrive over the Engine API, so that there are no times to show.
    var showsPropagation: Bool = true

    private struct Column {
        let title: String
        let width: Int
        let cell: (Row) -> String
    }

    /// The lines for the terminal.
    var lines: [String] {
        let width = size.width
        let alert: [String] = stall.map { Console.wrapped("\($0)", width: width) } ?? []
        // The cursor below the last line needs a row, too.
        let maxRows = max(1, size.height - 4 - alert.count)
        let columns = columns
        let shown = rows.count <= maxRows ? Array(rows.indices) : mostRelevant(maxRows - 1)
        var lines = [summary, columns.map { Self.pad($0.title, $0.width) }.joined()]
        for index in shown {
            let row = rows[index]
            if let note = row.note {
                let cells = columns.prefix(2).map { Self.pad($0.cell(row), $0.width) }
                lines.append(cells.joined() + note)
            } else {
                lines.append(columns.map { Self.pad($0.cell(row), $0.width) }.joined())
            }
        }
        if shown.count < rows.count { lines.append("… and \(rows.count - shown.count) more nodes") }
        let end = "Ctrl-C stops the cluster."
        let more = ["stop|start|pause|resume NODE", "--help"].map {
            "\(end) In another terminal: \(command) cluster \($0)"
        }
        lines.append(more.first { $0.count < width } ?? end)
        let limit: Int = max(1, size.height - 1)
        return (Array(alert.prefix(limit)) + lines.suffix(max(0, limit - alert.count))).map { Self.fit($0, width) }
    }

    /// The status as one line of a log, with a stall first.
    var logLine: String { stall.map { "\($0) | " + summary } ?? summary }

    /// A summary of all nodes in one line. Parts that don't fit are left out.
    var summary: String {
        let up = rows.filter { $0.level == .up }
        var states: [(name: String, count: Int)] = []
        for row in rows {
            if let at = states.firstIndex(where: { $0.name == row.label }) {
                states[at].count += 1
            } else {
                states.append((row.label, 1))
            }
        }
        let counts = states.map { "\($0.count) \($0.name)" }.joined(separator: ", ")
        let parts = [
            Self.span(up.compactMap { $0.height.map { Int(clamping: $0) } }).map { "height \($0)" },
            Self.span(up.map(\.peers)).map { "peers \($0)" },
            up.compactMap(\.arrival?.last).max().map { "propagation \(Self.milliseconds($0))" },
            up.map(\.pending).max().map { "pool \($0)" },
        ]
        var line = (rows.count == 1 ? "1 node" : "\(rows.count) nodes") + ": " + counts
        for part in parts.compactMap(\.self) where line.count + 3 + part.count <= size.width { line += " | " + part }
        return line
    }

    private static func span(_ values: [Int]) -> String? {
        guard let low = values.min(), let high = values.max() else { return nil }
        return low == high ? "\(low)" : "\(low)-\(high)"
    }

    /// The most relevant rows: nodes that aren't running, then those with a condition, then those with a low head, then
    /// those with few peers.
    private func mostRelevant(_ count: Int) -> [Int] {
        let ranked = rows.indices.sorted { one, other in
            let (a, b) = (rows[one], rows[other])
            if a.level != b.level { return a.level < b.level }
            if (a.condition == nil) != (b.condition == nil) { return a.condition != nil }
            if a.height != b.height { return (a.height ?? 0) < (b.height ?? 0) }
            if a.peers != b.peers { return a.peers < b.peers }
            return one < other
        }
        return ranked.prefix(max(0, count)).sorted()
    }

    /// The columns that fit. The first four are always shown.
    private var columns: [Column] {
        let name = (rows.map(\.name.count).max() ?? 0) + 2
        let state = max(9, (rows.map(\.label.count).max() ?? 0) + 1)
        let height = max(8, (rows.compactMap { $0.height.map { "\($0)".count } }.max() ?? 0) + 1)
        let pool = max(8, (rows.map { Self.pool($0).count }.max() ?? 0) + 1)
        var columns = [
            Column(title: "node", width: max(name, 7)) { $0.name },
            Column(title: "state", width: state) { $0.label },
            Column(title: "height", width: height) { $0.height.map { "\($0)" } ?? "-" },
            Column(title: "peers", width: 6) { $0.height == nil ? "-" : "\($0.peers)" },
        ]
        let url = (rows.map(\.url.count).max() ?? 0) + 1
        let hasURL = columns.reduce(url) { $0 + $1.width } <= size.width
        let optional = [
            Column(title: hasURL ? "JSON-RPC" : "rpc port", width: hasURL ? url : 10) {
                hasURL ? $0.url : "\($0.port)"
            },
            Column(title: "latency", width: 9) { $0.arrival.map { Self.milliseconds($0.last) } ?? "-" },
            Column(title: "median", width: 9) { $0.arrival.map { Self.milliseconds($0.median) } ?? "-" },
            Column(title: "pool", width: pool) { $0.height == nil ? "-" : Self.pool($0) },
            Column(title: "head", width: 14) { String($0.hash.prefix(12)) },
        ]
        var used = columns.reduce(0) { $0 + $1.width }
        for column in optional where showsPropagation || !["latency", "median"].contains(column.title) {
            guard used + column.width <= size.width else { break }
            used += column.width
            columns.append(column)
        }
        // If there is room, the whole hash is shown.
        if columns.last?.title == "head", used + 54 <= size.width {
            columns[columns.count - 1] = Column(title: "head", width: 68) { $0.hash }
        }
        return columns
    }

    private static func pool(_ row: Row) -> String {
        row.queued > 0 ? "\(row.pending)+\(row.queued)" : "\(row.pending)"
    }

    static func milliseconds(_ value: Double) -> String {
        value < 10 ? String(format: "%.1f ms", value) : String(format: "%.0f ms", value)
    }

    private static func pad(_ cell: String, _ width: Int) -> String {
        cell.count >= width ? cell.prefix(width - 1) + " " : cell + String(repeating: " ", count: width - cell.count)
    }

    /// Truncates a line to the width. Invisible characters, which logs may contain, are escaped.
    static func fit(_ line: String, _ width: Int) -> String {
        var line = line.visible
        while line.hasSuffix(" ") { line.removeLast() }
        return line.count <= width ? line : line.prefix(max(0, width - 1)) + "…"
    }
}
