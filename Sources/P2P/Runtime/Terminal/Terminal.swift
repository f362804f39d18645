import Dispatch
import StarlingFiles
import StarlingLibC
import StarlingPrimitives

/// Line-based terminal input and output for interactive programs, such as Examples/Chat.
public enum Terminal {
    /// Returns the lines of standard input until end of file, Ctrl-C or SIGTERM. A second Ctrl-C terminates the process
    /// immediately.
    ///
    /// Call it once per process. Unread lines are buffered in memory.
    public static func lines() -> AsyncStream<String> { lines(until: SignalTrap()) }

    /// Shows a greeting, and handles each line of standard input until Ctrl-C or SIGTERM. It keeps waiting after end of
    /// file, so the program can run in the background.
    ///
    /// An error of `handle` is shown, and the next line is read. Call this once per process, instead of `lines()`.
    public static func interact(_ greeting: String, _ handle: (String) async throws -> Void) async {
        let signals = SignalTrap()
        show(greeting)
        for await line in lines(until: signals) {
            do { try await handle(line) } catch { show("error: \(error)") }
        }
        await signals.wait()
    }

    private static func lines(until signals: SignalTrap) -> AsyncStream<String> {
        let (lines, typed) = AsyncStream.makeStream(of: String.self)
        Task {
            await signals.wait()
            typed.finish()
        }
        // `readLine` blocks, so it must stay off the cooperative thread pool.
        DispatchQueue(label: "starling.stdin").async {
            while let line = readLine() { typed.yield(line) }
            typed.finish()
        }
        return lines
    }

    /// Writes a line to standard output immediately, even if that is a pipe.
    ///
    /// Control characters, bidirectional marks and other invisible characters are replaced by their code points, so
    /// that text from peers can't inject terminal escape sequences.
    public static func show(_ line: String) { OutputDescriptor.standardOutput.writeLine(line.visible) }

    /// Writes an error to the standard error, and exits with status 1. Swift treats an error that top-level code throws as
    /// a crash.
    public static func exit(_ error: any Error) -> Never {
        OutputDescriptor.standardError.writeLine("error: \(error)".visible)
        _exit(1)
    }
}
