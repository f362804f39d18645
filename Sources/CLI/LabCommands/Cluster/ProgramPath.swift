import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives

/// The way to invoke this binary, for printed commands that the user runs in another terminal.
enum ProgramPath {
    /// The binary's name if `PATH` resolves that name to it, otherwise its path.
    static var typed: String {
        let environment = ProcessInfo.processInfo.environment
        return typed(
            executable: Bundle.main.executablePath ?? Program.name,
            invokedAs: CommandLine.arguments.first ?? Program.name,
            searchPath: environment["PATH"] ?? "", home: environment["HOME"] ?? "")
    }

    /// - Parameter argument: the first argument of the process: a path, or a name that the shell has looked up.
    static func typed(executable: String, invokedAs argument: String, searchPath: String, home: String) -> String {
        func resolved(_ path: String) -> String { UserPath(path).resolvingLinks }
        let program = resolved(executable)
        let name = URL(fileURLWithPath: argument).lastPathComponent
        let found = searchPath.split(separator: ":").map { "\($0)/\(name)" }
            .first { FileManager.default.isExecutableFile(atPath: $0) }
        if let found, resolved(found) == program { return name }
        // The path that the user has typed may be shorter, because of links.
        let path = argument.contains("/") ? UserPath(argument).absolute : executable
        guard path.shellQuoted == path else { return path.shellQuoted }
        return home.count > 1 && path.hasPrefix(home + "/") ? "~" + path.dropFirst(home.count) : path
    }
}
