import ArgumentParser
import StarlingCommandSupport

struct VersionCommand: ParsableCommand {
    static let configuration: CommandConfiguration = .init(commandName: "version", abstract: "Show the version.")

    func run() { print(Version.full) }
}
