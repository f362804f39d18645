package import ArgumentParser
import StarlingFiles
import StarlingPrimitives

/// Prints to standard output, with control and invisible characters escaped. It shadows `Swift.print` in this module,
/// so that no command can forget to escape untrusted text.
func print(_ text: String, terminator: String = "\n") { Swift.print(text.visibleLines, terminator: terminator) }

func print(_ value: some CustomStringConvertible) { print(value.description) }

/// Prints JSON, with control and invisible characters as JSON escapes.
package func printJSON(_ text: String) { Swift.print(text.visibleJSON, terminator: text.hasSuffix("\n") ? "" : "\n") }

/// Writes a warning to standard error.
package func warn(_ text: String) { OutputDescriptor.standardError.writeLine("warning: \(text.visible)") }

/// Returns a number with a noun in the singular or plural: "1 block", "2 blocks".
package func counted(_ count: some BinaryInteger, _ noun: String, plural: String? = nil) -> String {
    "\(count) \(count == 1 ? noun : plural ?? noun + "s")"
}

/// The error of work that Ctrl-C stopped.
package struct Interruption: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

extension CleanExit {
    /// Prints one line to standard error, without usage. Returns the exit code to throw: 1, or 130 after Ctrl-C.
    package static func failure(_ text: String, isInterrupted: Bool = false) -> ExitCode {
        OutputDescriptor.standardError.writeLine(text)
        return isInterrupted ? .interrupted : .failure
    }
}

extension ExitCode {
    /// The command succeeded only in part, and has reported what is missing.
    package static let partial = ExitCode(2)
    /// Ctrl-C stopped the command. Shells report this status for a process that SIGINT kills.
    package static let interrupted: ExitCode = .init(130)
}

extension String {
    /// Returns the text padded with spaces to a width. At least one space is always appended.
    package func padding(to width: Int) -> String {
        count >= width ? self + " " : self + String(repeating: " ", count: width - count)
    }
}
