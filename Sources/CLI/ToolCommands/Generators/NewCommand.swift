import ArgumentParser
import Foundation
import StarlingAssets
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives

package struct NewCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create a Swift package with a custom consensus or subprotocol.",
        discussion: """
            The package contains a small example to edit, and tests that run it on two nodes over sockets and on \
            four in the simulator. A consensus package's tests also run the fuzzer.
            """)

    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case consensus
        case capability
    }

    @Argument(
        help: ArgumentHelp("Kind of package: consensus, or capability (a devp2p subprotocol).", valueName: "kind"))
    var kind: Kind

    @Argument(
        help:
            "Name of the protocol and of the new directory: 2 to 32 lowercase letters and digits. Peers see the first 8 as the capability name."
    )
    var name: String

    @Option(
        help: ArgumentHelp(
            "Starling source directory. Default: the one that this binary was built in, or ./starling.",
            valueName: "directory"), completion: .directory)
    var source: String?

    /// The objects in a genesis file's `config` that can't hold the settings of a custom consensus.
    private static let genesisKeys: Set<String> = [
        "ethash", "fixeddifficulty", "blobschedule", "discovery", "checkpoint", "ethstats", "transitions",
    ]

    func validate() throws {
        let isWord = name.utf8.allSatisfy { (0x61...0x7a).contains($0) || (0x30...0x39).contains($0) }
        guard isWord, (2...32).contains(name.utf8.count), name.first?.isLetter ?? false else {
            throw ValidationError("\(name): use 2 to 32 lowercase letters and digits, beginning with a letter")
        }
        guard !Program.pluginNames.contains(name),
            !["eth", "snap", "blocks", "topics"].contains(name)
        else {
            throw ValidationError("\(name) is already built in; choose another name")
        }
        guard kind != .consensus || !Self.genesisKeys.contains(name) else {
            throw ValidationError("\(name) has another meaning in genesis files; choose another name")
        }
        guard !FileManager.default.fileExists(atPath: name) else {
            throw ValidationError("\(name) already exists; delete it or choose another name")
        }
    }

    func run() throws {
        let folder = source.map { UserPath.expandingTilde($0) } ?? Self.builtFrom ?? "starling"
        let isThere = FileManager.default.fileExists(atPath: folder + "/Package.swift")
        guard isThere || source == nil else {
            throw CleanExit.failure(
                "new: \(folder) isn't the source of Starling: it has no Package.swift; pass another --source")
        }
        // The manifest resolves a relative path from the new package's directory, which is one level down.
        let path = folder.hasPrefix("/") ? folder : "../\(folder)"
        let package = PackageTemplate(kind, name: name, source: path)
        do throws(FileError) {
            // Starling's Package.resolved is copied, because its build can be reused only with the same dependencies.
            let versions = try? String(contentsOfFile: folder + "/Package.resolved", encoding: .utf8)
            for (path, content) in package.files + (versions.map { [("\(name)/Package.resolved", $0)] } ?? []) {
                try Folder.make(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]))
                try AtomicFile.write(content.utf8, to: path, replacing: false)
            }
        } catch {
            // `validate` has checked that the directory didn't exist, so this deletes only the new files.
            try? FileManager.default.removeItem(atPath: name)
            throw CleanExit.failure("new: \(error)")
        }
        if !isThere {
            warn(
                "Starling's source isn't in the directory '\(folder)'. Clone it there before you build, "
                    + "change the path in \(name)/Package.swift, or create the package with --source DIRECTORY.")
        }
        printCommands(for: package, source: folder, fromPackage: path)
    }

    /// SwiftPM reuses Starling's modules if it builds in the same directory with the same options, which Tools/swiftpm supplies.
    private func printCommands(for package: PackageTemplate, source: String, fromPackage path: String) {
        let files = FileManager.default
        let built = [("release", "release"), ("quick", "quick/debug"), ("debug", "debug")].filter {
            files.fileExists(atPath: "\(source)/Tools/swiftpm")
                && files.fileExists(atPath: "\(source)/.build/\($0.1)/Modules/StarlingCommands.swiftmodule")
        }.map(\.0)
        let testable = built.first { $0 != "release" }
        func swift(_ profile: String?) -> String {
            profile.map { (path + "/Tools/swiftpm").shellQuoted + " \($0)" } ?? "swift"
        }
        let run = "\(swift(built.first)) run \(package.target)"
        let note =
            package.capability == name
            ? "" : ", with the capability name '\(package.capability)' (devp2p allows 8 characters)"
        print("Created \(name)/\(note). Try it:\n\n    cd \(name)")
        if kind == .consensus { print("    \(run) fuzz") }
        print("    \(run) cluster" + (kind == .consensus ? " --consensus \(name)" : ""))
        print("    \(swift(testable)) test\n")
        guard !built.isEmpty else {
            return print(
                """
                The first build compiles Starling, which can take over ten minutes on two cores. \
                See docs/guides/extending.md for how to reuse an existing build of Starling.
                """
            )
        }
        let tests =
            testable != nil ? "" : "\nThe first 'swift test' compiles Starling again: there is no debug build yet."
        print("Tools/swiftpm reuses Starling's build, so only your package is compiled." + tests)
    }

    /// The Starling source directory in which this binary was built; nil for an installed binary.
    private static var builtFrom: String? {
        guard let path = Bundle.main.executablePath, let end = path.range(of: "/.build/")?.lowerBound else {
            return nil
        }
        let folder = String(path[..<end])
        return FileManager.default.fileExists(atPath: folder + "/Sources/Products/Starling") ? folder : nil
    }
}

/// The files of a new package, derived from Examples/OwnChain and its tests, which are embedded in the binary.
struct PackageTemplate {
    /// The files by their paths.
    let files: [(path: String, content: String)]
    /// The name of the executable.
    let target: String
    /// The name in Hello, which RLPx limits to 8 characters.
    let capability: String

    init(_ kind: NewCommand.Kind, name: String, source: String) {
        target = name + "-node"
        capability = String(name.prefix(8))
        let (example, type) = kind == .consensus ? ("Turns", "Consensus") : ("Greeting", "Capability")
        let title = name.prefix(1).uppercased() + name.dropFirst() + type
        // The example's names and their replacements. Longer names come first, in case they contain a shorter one.
        var words = [
            ("TurnRules", title + "Rules"), (example, title), ("\"\(example.lowercased())\"", "\"\(capability)\""),
            ("own_chain", target.replacingOccurrences(of: "-", with: "_")),
        ]
        if kind == .consensus, capability != name {
            // Genesis files and --consensus use the whole name.
            words.append(("    static let versions", "    static let title = \"\(name)\"\n    static let versions"))
        }
        func renamed(_ text: String) -> String {
            words.reduce(text) { $0.replacingOccurrences(of: $1.0, with: $1.1) }
        }
        // The example has a consensus and a capability. Each declaration ends with an unindented brace.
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
                renamed(Self.read("Tests/Products/OwnChainTests/\(example)Tests.swift"))
            ),
        ]
    }

    private static func read(_ path: String) -> String {
        String(decoding: EmbeddedFiles.content(of: path) ?? [], as: UTF8.self)
    }

    /// Returns the text as a Swift string literal.
    private static func literal(_ text: String) -> String {
        "\"" + text.replacingOccurrences(of: "\\", with: "\\\\").replacingOccurrences(of: "\"", with: "\\\"") + "\""
    }

    private static func manifest(_ target: String, source: String) -> String {
        """
        // swift-tools-version: 6.3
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
