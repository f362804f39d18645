import ArgumentParser
import Files
import Foundation
import Primitives

/// Prints on the standard output. In this module it takes the place of Swift's function of this name, so no command can forget
/// that a part of its text may be a stranger's: hidden characters are written as numbers.
func print(_ text: String, terminator: String = "\n") { Swift.print(text.visibleLines, terminator: terminator) }

func print(_ value: some CustomStringConvertible) { print(value.description) }

/// Prints JSON, which stays JSON.
func printJSON(_ text: String) { Swift.print(text.visibleJSON, terminator: text.hasSuffix("\n") ? "" : "\n") }

/// Writes a line about something that isn't as the user expects, to the standard error output.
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
    /// Prints one line to standard error, without usage, and exits with 1, or with 130 after Ctrl-C.
    static func failure(_ text: String, isInterrupted: Bool = false) -> ExitCode {
        OutputDescriptor.standardError.writeLine(text)
        return isInterrupted ? .interrupted : .failure
    }
}

extension ExitCode {
    /// The command has done or found a part only, and has said which.
    static let partial = ExitCode(2)
    /// Ctrl-C stopped the command. Shells report this status for a process that SIGINT kills.
    static let interrupted: ExitCode = .init(130)
}

extension RootCommand {
    /// Runs the command of the command line, and ends the program with its status. Messages quote what the user has typed or
    /// pasted, which may be a stranger's.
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
