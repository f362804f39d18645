import ArgumentParser
import Files
import Foundation
import Primitives

/// Prints to standard output, with control and invisible characters escaped. It shadows `Swift.print` in this module,
/// so that no command can forget to escape untrusted text.
func print(_ text: String, terminator: String = "\n") { Swift.print(text.visibleLines, terminator: terminator) }

func print(_ value: some CustomStringConvertible) { print(value.description) }

/// Prints JSON, with control and invisible characters as JSON escapes.
func printJSON(_ text: String) { Swift.print(text.visibleJSON, terminator: text.hasSuffix("\n") ? "" : "\n") }

/// Writes a warning to standard error.
func warn(_ text: String) { OutputDescriptor.standardError.writeLine("warning: \(text.visible)") }

/// Returns a number with a noun in the singular or plural: "1 block", "2 blocks".
func counted(_ count: some BinaryInteger, _ noun: String, plural: String? = nil) -> String {
    "\(count) \(count == 1 ? noun : plural ?? noun + "s")"
}

/// The error of work that Ctrl-C stopped.
struct Interruption: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

extension CleanExit {
    /// Prints one line to standard error, without usage. Returns the exit code to throw: 1, or 130 after Ctrl-C.
    static func failure(_ text: String, isInterrupted: Bool = false) -> ExitCode {
        OutputDescriptor.standardError.writeLine(text)
        return isInterrupted ? .interrupted : .failure
    }
}

extension ExitCode {
    /// The command succeeded only in part, and has reported what is missing.
    static let partial = ExitCode(2)
    /// Ctrl-C stopped the command. Shells report this status for a process that SIGINT kills.
    static let interrupted: ExitCode = .init(130)
}

extension RootCommand {
    /// Runs the subcommand, and exits with its status. Error messages quote the user's input, which may have been
    /// pasted from an untrusted source.
    static func runProgram() async {
        do {
            var command = try parse(
                Array(CommandLine.arguments.dropFirst()), environment: ProcessInfo.processInfo.environment)
            if var command = command as? any AsyncParsableCommand {
                try await command.run()
            } else {
                try command.run()
            }
        } catch  where error is SettingErrors || error is UnknownCommand {
            OutputDescriptor.standardError.writeLine("\(error)")
            // As for a wrong option on the command line.
            Foundation.exit(ExitCode.validationFailure.rawValue)
        } catch let error as ValidationError {
            // It doesn't come from the parser, so ArgumentParser would add the root command's usage, which doesn't help.
            OutputDescriptor.standardError.writeLine(
                "Error: \(error)\n  Add --help to the command for more information.")
            Foundation.exit(ExitCode.validationFailure.rawValue)
        } catch {
            var text = fullMessage(for: error)
            if CommandLine.arguments.contains(where: { $0.hasPrefix("--generate-completion-script") }) {
                text = Completions.repairingFishScript(text)
            }
            let status = exitCode(for: error)
            if !text.isEmpty {
                let output = status.isSuccess ? OutputDescriptor.standardOutput : .standardError
                output.writeLine(text)
            }
            Foundation.exit(status.rawValue)
        }
    }
}
