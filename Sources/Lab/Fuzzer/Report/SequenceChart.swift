import StarlingDevP2P
import StarlingStorage

/// Draws a trial as a sequence chart, with a column per instance and a row per event. Simultaneous equal events share a
/// row.
///
///     time   A   A2  B   C   D
///     1.001  ●───×───▶───▶───×   proposal, block 1 #ab12, round 0
struct SequenceChart {
    private struct Row {
        let time: Int
        /// The symbols, by instance index.
        var marks: [Int: Character]
        let text: String
        /// For a transmission, the sender and the receivers that it reaches.
        var participants: Set<Int>?
    }

    private let maxRows: Int
    private var rows: [Row] = []
    /// The number of rows before the healing.
    private var healed: Int?

    private static let legend = "● sends   ▶ receives   × lost   ~ held back   ■ new head   ★ final   ! other events"
    /// The number of rows shown after the healing if the chain stalls.
    private static let rowsAfterStall = 16

    init(maxRows: Int) { self.maxRows = maxRows }

    mutating func heal(at time: Int) {
        if !rows.isEmpty { rows.append(Row(time: time, marks: [:], text: "the network heals")) }
        healed = rows.count
    }

    mutating func note(_ observation: Observation, at replica: Replica) {
        let (network, index) = (replica.network, replica.index)
        func row(_ mark: Character, _ text: String) -> Row {
            Row(time: network.elapsed, marks: [index: mark], text: text)
        }
        switch observation {
        case .sent(let transmission, let fates):
            // Skip topic copies, and relayed messages that reach nobody: nodes announce their heads repeatedly.
            guard !transmission.isCopy, !transmission.isRelayed || fates.contains(where: { $0.fate == .arrives }) else {
                return
            }
            var row = row("●", Self.words(for: transmission))
            for (receiver, fate) in fates {
                row.marks[receiver.index] = fate == .arrives ? "▶" : fate == .lost ? "×" : "~"
            }
            row.participants = Set(row.marks.filter { "●▶".contains($0.value) }.keys)
            add(row)
        case .arrivedLate(let transmission):
            add(row("▶", "late, from \(transmission.sender.name): " + Self.words(for: transmission)))
        case .headMoved(let head, let dropped):
            let text = MessageNames.words(for: head.header)
            guard dropped > 0 || !rows.suffix(8).contains(where: { $0.marks[index] == "★" && $0.text.hasPrefix(text) })
            else { return }
            add(row("■", text + " is the head" + (dropped > 0 ? ", in place of \(dropped)" : "")))
        case .finalized(let block): add(row("★", MessageNames.words(for: block.header) + " is final"))
        case .penalized(let other, _): add(row("!", "penalizes \(other.name)"))
        case .judged(let message, .reject): add(row("!", "rejects a \(message.kind) of \(message.sender.name)"))
        case .complained(let why): add(row("!", "says: " + why.prefix(100)))
        case .suffered(let text): add(row("!", text))
        case .built, .stored, .judged, .emitted, .reacted: break
        }
    }

    /// Describes a transmission. A forgery isn't decoded, because decoding may be what traps.
    private static func words(for transmission: Transmission) -> String {
        guard let forgery = transmission.forgery else {
            return transmission.sender.network.names.words(for: transmission)
        }
        return transmission.isRelayed
            ? "relays the forged \(transmission.kind)" : "forged \(transmission.kind): \(forgery.text)"
    }

    private mutating func add(_ row: Row) {
        let earlier = rows.indices.reversed().prefix { row.time - rows[$0].time < Wave.length && $0 >= healed ?? 0 }
        func senders(_ row: Row) -> Set<Int> { Set(row.marks.filter { $0.value == "●" }.keys) }
        // Merge rows in which several instances send the same message to each other, or one sends it to several in
        // turn.
        let index = earlier.first {
            rows[$0].text == row.text
                && (rows[$0].participants == row.participants || senders(rows[$0]) == senders(row))
        }
        guard let index else { return rows.append(row) }
        rows[index].marks.merge(row.marks) { $1 == "●" ? $1 : $0 }
        rows[index].participants?.formUnion(row.participants ?? [])
    }

    /// - Parameter isStall: whether the trial ended with a stalled chain.
    func text(of network: TrialNetwork, isStall: Bool) -> String {
        let columns = network.replicas.sorted { ($0.validator, $0.index) < ($1.validator, $1.index) }
        let shown = isStall ? rows.prefix((healed ?? 0) + Self.rowsAfterStall) : rows[...]
        var lines = shown.map { line($0, columns.map(\.index)) }
        if lines.count > maxRows {
            let left = maxRows / 3..<lines.count - 2 * maxRows / 3
            lines.replaceSubrange(left, with: ["     … \(left.count) rows; --repeat shows them"])
        }
        let title = "  time  " + columns.map { Words.padded($0.name, to: 4) }.joined()
        return ([String(title.dropLast(columns.last?.isTwin == true ? 2 : 3))] + lines + ["", Self.legend]).joined(
            separator: "\n")
    }

    private func line(_ row: Row, _ columns: [Int]) -> String {
        let marked = columns.indices.filter { row.marks[columns[$0]] != nil }
        let sender = columns.firstIndex { row.marks[$0] == "●" } ?? 0
        let span =
            row.marks.isEmpty
            ? 0..<columns.count - 1 : row.participants == nil ? 0..<0 : (marked.first ?? 0)..<(marked.last ?? 0)
        let rule = row.marks.isEmpty ? "═" : "─"
        let cells = columns.indices.map { column in
            let mark = row.marks[columns[column]] ?? (row.marks.isEmpty ? "╪" : span.contains(column) ? "─" : "│")
            return String(mark == "▶" && column < sender ? "◀" : mark)
                + String(repeating: span.contains(column) ? rule : " ", count: 3)
        }
        return Words.padded(Words.moment(row.time), to: 6, isLeft: false) + "  " + cells.joined() + row.text
    }
}
