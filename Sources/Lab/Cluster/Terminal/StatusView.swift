import Foundation

/// Shows the live status table on a terminal. For a pipe, or with TERM=dumb, it prints a line every few seconds
/// instead.
struct StatusView {
    /// Whether all output is suppressed.
    var isQuiet = false
    var showsPropagation: Bool = true
    private var linesDrawn = 0
    private var sizeDrawn: Console.Size?
    private var lastLine = Date.distantPast
    /// The lines above the table for a size of the terminal. They are printed again if the size changes.
    private var above: (Console.Size?) -> [String] = { _ in [] }

    /// The time between lines in seconds, if there is no table.
    private static let pace = 3.0

    /// - Parameter command: how another terminal starts `starling`.
    mutating func show(_ rows: [StatusTable.Row], stall: ChainStall?, command: String, now: Date = Date()) {
        guard !isQuiet else { return }
        guard let size = Console.size else { return log(rows, stall, now) }
        let lines = StatusTable(
            rows: rows, size: size, command: command, stall: stall, showsPropagation: showsPropagation
        ).lines
        var text = ""
        if let sizeDrawn, sizeDrawn != size {
            // The terminal has wrapped the lines of the old width in an unknown way, so everything is drawn again.
            text = "\u{1b}[2J\u{1b}[H"
            let above = above(size).flatMap { Console.wrapped($0, width: size.width) }
            if above.count + lines.count < size.height { text += above.map { $0 + "\n" }.joined() }
        } else if linesDrawn > 0 {
            text = "\u{1b}[\(linesDrawn)A\r"
        }
        Console.write(text + lines.map { "\u{1b}[2K" + $0 + "\n" }.joined() + "\u{1b}[J")
        (linesDrawn, sizeDrawn) = (lines.count, size)
    }

    /// Prints a message above the table.
    mutating func say(_ line: String) {
        guard !isQuiet else { return }
        if linesDrawn > 0 { Console.write("\u{1b}[\(linesDrawn)A\r\u{1b}[J") }
        linesDrawn = 0
        Console.say(line)
    }

    /// Prints lines above the table, and prints them again if the size of the terminal changes.
    mutating func introduce(_ lines: @escaping (Console.Size?) -> [String]) {
        above = lines
        say(lines(Console.size).joined(separator: "\n"))
    }

    /// Prints a message below the table. The table isn't updated any more.
    mutating func end(_ line: String) {
        linesDrawn = 0
        say(line)
    }

    private mutating func log(_ rows: [StatusTable.Row], _ stall: ChainStall?, _ now: Date) {
        guard now.timeIntervalSince(lastLine) >= Self.pace else { return }
        lastLine = now
        Console.write(StatusTable(rows: rows, size: .init(width: 1000, height: 10), stall: stall).logLine + "\n")
    }
}
