import Foundation
import StarlingTestIO
import Testing

@testable import StarlingLabCommands

@Suite("The command that another terminal can repeat")
struct ProgramPathTests {
    /// A home folder with a program in a build folder, which has a shorter link, and another program in `bin`.
    static func inHome(_ body: (String) throws -> Void) throws {
        let files = FileManager.default
        let directory = TemporaryDirectory()
        let home = directory.path
        for folder in ["build/x86/release", "bin", "it's here"] {
            try files.createDirectory(atPath: "\(home)/\(folder)", withIntermediateDirectories: true)
            _ = files.createFile(
                atPath: "\(home)/\(folder)/starling", contents: nil, attributes: [.posixPermissions: 0o755])
        }
        try files.createSymbolicLink(atPath: home + "/build/release", withDestinationPath: "x86/release")
        try body(home)
    }

    @Test func itIsTheNameOnlyIfThatLeadsHere() throws {
        try Self.inHome { home in
            let program = home + "/build/x86/release/starling"
            func typed(_ argument: String, path: String) -> String {
                ProgramPath.typed(executable: program, invokedAs: argument, searchPath: path, home: home)
            }
            let link = home + "/build/release"
            #expect(typed("starling", path: "/nowhere:\(link)") == "starling")
            #expect(typed(link + "/starling", path: "\(link):\(home)/bin") == "starling")
            #expect(typed(link + "/starling", path: "\(home)/bin:\(link)") == "~/build/release/starling")
            #expect(typed(link + "/starling", path: "") == "~/build/release/starling")
            #expect(typed("starling", path: "") == "~/build/x86/release/starling")
        }
    }

    @Test func aShellTakesItAsItIs() throws {
        try Self.inHome { home in
            let program = home + "/it's here/starling"
            let typed = ProgramPath.typed(executable: program, invokedAs: program, searchPath: "", home: home)
            #expect(typed == "'\(home)/it'\\''s here/starling'")
        }
    }
}
