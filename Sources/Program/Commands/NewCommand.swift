import ArgumentParser
import Files
import Foundation
import Trials

struct NewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Write a package with a consensus or a capability of your own.",
        discussion: """
            The package has a small example to change, and tests that run it on two nodes with sockets and on four in \
            the simulator. Those of a consensus also have its verdict.
            """)

    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case consensus
        case capability
    }

    @Argument(help: ArgumentHelp("What the package is for: consensus or capability.", valueName: "kind"))
    var kind: Kind

    @Argument(help: "Its name, which peers see: 2 to 8 lower-case letters and digits. A folder of this name is made.")
    var name: String

    @Option(
        help: ArgumentHelp(
            "Folder with the source of Starling. Default: the one that this program was built in, or else starling.",
            valueName: "folder"), completion: .directory)
    var source: String?

    func validate() throws {
        let isWord = name.utf8.allSatisfy { (0x61...0x7a).contains($0) || (0x30...0x39).contains($0) }
        guard isWord, (2...8).contains(name.utf8.count), name.first?.isLetter ?? false else {
            throw ValidationError("\(name): use 2 to 8 lower-case letters and digits, beginning with a letter")
        }
        guard !StarlingProgram.pluginNames.contains(name), !["eth", "snap", "blocks", "topics"].contains(name) else {
            throw ValidationError("\(name) is in this program already; choose another name")
        }
        guard !FileManager.default.fileExists(atPath: name) else {
            throw ValidationError("\(name) exists already; remove it first if it isn't needed")
        }
    }

    func run() throws {
        let folder = source.map { NSString(string: $0).expandingTildeInPath } ?? Self.builtFrom ?? "starling"
        let isThere = FileManager.default.fileExists(atPath: folder + "/Package.swift")
        guard isThere || source == nil else {
            throw CleanExit.failure(
                "new: \(folder) isn't the source of Starling: it has no Package.swift; name another --source")
        }
        // The package is in a folder of its own, from where a relative path begins.
        let path = folder.hasPrefix("/") ? folder : "../\(folder)"
        let package = PackageTemplate(kind, name: name, source: path)
        do throws(FileError) {
            // With other versions of its packages, nothing that is built of Starling would be of use.
            let versions = try? String(contentsOfFile: folder + "/Package.resolved", encoding: .utf8)
            for (path, content) in package.files + (versions.map { [("\(name)/Package.resolved", $0)] } ?? []) {
                try Folder.make(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]))
                try AtomicFile.write(content.utf8, to: path, replacing: false)
            }
        } catch {
            // It didn't exist before.
            try? FileManager.default.removeItem(atPath: name)
            throw CleanExit.failure("new: \(error)")
        }
        if !isThere {
            warn("the source of Starling isn't in \(folder): put it there before you build, or change Package.swift")
        }
        printCommands(for: package, source: folder, fromPackage: path)
    }

    /// SwiftPM uses what is built of Starling if it builds in the same folder.
    private func printCommands(for package: PackageTemplate, source: String, fromPackage path: String) {
        let built = ["debug", "release"].filter {
            FileManager.default.fileExists(atPath: "\(source)/.build/\($0)/Modules/Commands.swiftmodule")
        }
        let beside = built.isEmpty ? "" : " --scratch-path " + ConsensusVerdict.Failure.quoted(path + "/.build")
        let run = "swift run\(built.contains("release") ? " -c release" : "")\(beside) \(package.target)"
        print("\(name)/ is written. Try it:\n\n    cd \(name)")
        if kind == .consensus { print("    \(run) verdict") }
        print("    \(run) cluster" + (kind == .consensus ? " --consensus \(name)" : "") + "\n    swift test\(beside)\n")
        guard !built.isEmpty else {
            return print(
                "The first build takes some minutes. docs/guides/extending.md says how to use a Starling that is built already."
            )
        }
        let tests =
            built.contains("debug") ? "" : "\nThe first 'swift test' takes some minutes: there is no debug build yet."
        print("With --scratch-path these use what is built of Starling, and build in less than a minute." + tests)
    }

    /// The folder of the package whose build made this program; nil for an installed one.
    private static var builtFrom: String? {
        guard let path = Bundle.main.executablePath, let end = path.range(of: "/.build/")?.lowerBound else {
            return nil
        }
        let folder = String(path[..<end])
        return FileManager.default.fileExists(atPath: folder + "/Sources/Program/Starling") ? folder : nil
    }
}

/// A package made of Examples/OwnChain and its tests, which are in the program.
struct PackageTemplate {
    /// The files by their paths.
    let files: [(path: String, content: String)]
    /// The name of the executable.
    let target: String

    init(_ kind: NewCommand.Kind, name: String, source: String) {
        target = name + "-node"
        let (example, type) = kind == .consensus ? ("Turns", "Consensus") : ("Greeting", "Capability")
        let title = name.prefix(1).uppercased() + name.dropFirst() + type
        // Longer names first: the others are a part of them.
        let words = [
            ("TurnRules", title + "Rules"), (example, title), ("\"\(example.lowercased())\"", "\"\(name)\""),
            ("OwnChain", target.replacingOccurrences(of: "-", with: "_")),
        ]
        func renamed(_ text: String) -> String {
            words.reduce(text) { $0.replacingOccurrences(of: $1.0, with: $1.1) }
        }
        // The example has a consensus and a capability. Each declaration ends with a brace at the margin.
        let header = "import Starling\n\n"
        let declarations = Self.read("Examples/OwnChain/main.swift").dropFirst(header.count)
            .components(separatedBy: "\n}\n\n").dropLast()
            .filter { $0.contains("struct Greeting") == (kind == .capability) }.map { $0 + "\n}\n\n" }
        let value = kind == .consensus ? "consensus: [\(title).self]" : "capabilities: [\(title)()]"
        files = [
            ("\(name)/Package.swift", Self.manifest(target, source: source)),
            ("\(name)/.gitignore", ".build/\n"),
            (
                "\(name)/Sources/\(target)/main.swift",
                header + renamed(declarations.joined()) + "await StarlingProgram.main(\(value))\n"
            ),
            (
                "\(name)/Tests/\(target)-tests/\(title)Tests.swift",
                renamed(Self.read("Tests/OwnChainTests/\(example)Tests.swift"))
            ),
        ]
    }

    private static func read(_ path: String) -> String {
        String(decoding: EmbeddedFiles.content(of: path) ?? [], as: UTF8.self)
    }

    /// The text as a literal of Swift.
    private static func literal(_ text: String) -> String {
        "\"" + text.replacingOccurrences(of: "\\", with: "\\\\").replacingOccurrences(of: "\"", with: "\\\"") + "\""
    }

    private static func manifest(_ target: String, source: String) -> String {
        """
        // swift-tools-version: 6.2
        import PackageDescription

        let starling = Target.Dependency.product(name: "Starling", package: "starling")

        let package = Package(
            name: "\(target)",
            platforms: [.macOS(.v15)],
            dependencies: [.package(name: "starling", path: \(literal(source)))],
            targets: [
                .executableTarget(name: "\(target)", dependencies: [starling]),
                .testTarget(name: "\(target)-tests", dependencies: [starling, "\(target)"]),
            ]
        )

        """
    }
}
