import ArgumentParser
import StarlingFiles

/// Prints a warning, and asks a question if a person can answer it. A script goes on.
///
/// - Parameter refusal: the message with which the command fails unless the answer is yes.
package func confirm(_ warning: String, question: String?, otherwise refusal: String) throws {
    let output = OutputDescriptor.standardError
    output.writeLine("warning: \(warning)")
    guard let question, output.isScreen else { return }
    output.writeLine("\(question) [y/N]")
    guard ["y", "yes"].contains(readLine()?.lowercased()) else { throw CleanExit.failure(refusal) }
}
