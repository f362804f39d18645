import Dispatch
import Files
import Primitives

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Line-based terminal input and output for interactive programs, such as Examples/Chat.
public enum Terminal {
    /// Returns the lines of standard input until end of file, Ctrl-C or SIGTERM. A second Ctrl-C terminates the process
    /// immediately.
    ///
    /// Call it once per process. Unread lines are buffered in memory.
    public static func lines() -> AsyncStream<String> {
        let (lines, typed) = AsyncStream.makeStream(of: String.self)
        let signals = SignalTrap()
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
