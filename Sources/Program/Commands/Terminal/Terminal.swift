import Files
import Foundation
import Primitives

/// The terminal of a program that talks with its user by lines, as Examples/Chat does.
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
        // On a thread of its own, because it waits for the user.
        Thread.detachNewThread {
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
}
