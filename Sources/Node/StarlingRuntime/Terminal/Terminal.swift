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
    /// The lines that the user types, until the input ends, or Ctrl-C or SIGTERM asks the program to end. A second Ctrl-C
    /// ends it at once.
    ///
    /// Call it once in a program. Lines that nobody has read yet wait in memory.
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

    /// Writes a line to the standard output at once, also if that is a pipe.
    ///
    /// Control characters, direction marks and other hidden characters are replaced by their numbers: text from peers could do
    /// anything to a terminal with them.
    public static func show(_ line: String) { OutputDescriptor.standardOutput.writeLine(line.visible) }

    /// Writes an error to the standard error, and exits with status 1. Swift treats an error that top-level code throws as
    /// a crash.
    public static func exit(_ error: any Error) -> Never {
        OutputDescriptor.standardError.writeLine("error: \(error)".visible)
        _exit(1)
    }
}
