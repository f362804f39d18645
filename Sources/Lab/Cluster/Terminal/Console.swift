import Foundation
import StarlingFiles
import StarlingPrimitives
import Synchronization

/// The standard output. It is unbuffered, even for a pipe, and the process doesn't crash when the reader closes it.
package enum Console {
    /// The columns and rows of a terminal.
    package struct Size: Equatable {
        package var width: Int
        var height: Int
    }

    private static let gone = Mutex(false)

    /// Whether the reader of the output, a pipe or a terminal, has closed it.
    package static var isGone: Bool { gone.withLock { $0 } }

    /// The current size of the terminal; nil if the output isn't a terminal, or if TERM=dumb.
    package static var size: Size? {
        guard OutputDescriptor.standardOutput.isScreen else { return nil }
        var size = winsize()
        guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else {
            return Size(width: 80, height: 24)
        }
        return Size(width: Int(size.ws_col), height: Int(size.ws_row))
    }

    package static func write(_ text: String) {
        guard !isGone, OutputDescriptor.standardOutput.write(Array(text.utf8)).error != 0 else { return }
        gone.withLock { $0 = true }
    }

    /// Prints one or more lines, word-wrapped on a terminal. Invisible characters, which logs may contain, are escaped.
    static func say(_ line: String) {
        write(
            line.visibleLines.split(separator: "\n", omittingEmptySubsequences: false)
                .flatMap { wrapped(String($0), width: size?.width) }.joined(separator: "\n") + "\n")
    }

    /// Splits a line at spaces into pieces of at most `width` columns. Longer words aren't split.
    package static func wrapped(_ line: String, width: Int?) -> [String] {
        guard let width, line.count > width else { return [line] }
        var pieces: [String] = []
        var piece = ""
        for word in line.split(separator: " ", omittingEmptySubsequences: false) {
            if !piece.isEmpty, piece.count + 1 + word.count > width {
                pieces.append(piece)
                piece = String(word)
            } else {
                piece += piece.isEmpty && pieces.isEmpty && word.isEmpty ? " " : (piece.isEmpty ? "" : " ") + word
            }
        }
        return pieces + [piece]
    }
}
