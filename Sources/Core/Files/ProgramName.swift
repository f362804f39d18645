/// The program's name in usage texts and suggested commands. A custom node binary has its own.
package enum ProgramName {
    /// The name by which the program was started, which may be that of a symbolic link.
    package static let invoked: String =
        CommandLine.arguments.first?.split(separator: "/").last.map(String.init) ?? "starling"
}
