import StarlingFiles
package import StarlingSansIO
import Synchronization

/// The output of a log. If the reader is gone or doesn't read, or the device is full, lines are dropped and counted;
/// the next line that gets through reports their number.
package final class LogOutput: Sendable {
    private struct State {
        var lost = 0
        /// Part of a line was written: the next line must begin on a new one.
        var isMidLine = false
    }

    private let output: OutputDescriptor
    private let state = Mutex(State())
    /// The levels have their own lock, because a write holds `state` while it waits for the reader.
    private let minimum = Mutex(LogLevels())
    private let fixedTime = Mutex<Instant?>(nil)

    /// How many milliseconds a write waits for a slow reader. After a lost line, none waits until one succeeds.
    private static let timeout: Int32 = 100

    init(_ output: OutputDescriptor) { self.output = output }

    /// The minimum levels of the lines that are written.
    var levels: LogLevels {
        get { minimum.withLock { $0 } }
        set { minimum.withLock { $0 = newValue } }
    }

    /// The timestamp for the next lines in a replay; nil to use the system clock.
    package var time: Instant? {
        get { fixedTime.withLock { $0 } }
        set { fixedTime.withLock { $0 = newValue } }
    }

    /// - Parameter notice: the line that reports the number of lines that could not be written.
    func write(_ line: String, notice: (_ lost: Int) -> String) {
        state.withLock { state in
            if state.lost > 0, put(notice(state.lost), &state) { state.lost = 0 }
            guard state.lost == 0, put(line, &state) else {
                state.lost += 1
                return
            }
        }
    }

    private func put(_ line: String, _ state: inout State) -> Bool {
        let bytes = Array(((state.isMidLine ? "\n" : "") + line).utf8)
        let written = output.write(bytes, timeout: state.lost == 0 ? Self.timeout : 0)
        if written.count > 0 { state.isMidLine = bytes[written.count - 1] != UInt8(ascii: "\n") }
        return written.error == 0
    }
}
