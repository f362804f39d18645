import Foundation
import StarlingTestIO
import StarlingTestVectors
import Testing

@testable import StarlingCluster

/// Programs with a consensus of their own, as a user would write and start them.
@Suite("Examples with a consensus of their own", .serialized, .timeLimit(.minutes(20)))
struct OwnConsensusTests {
    private static let root = TestVectors.repository

    /// Runs a program that was built beside the tests.
    private func run(_ program: String, _ arguments: [String]) throws -> (status: Int32, output: String) {
        try TestProcess.run([TestProcess.built(program)] + arguments, in: Self.root.path)
    }

    @Test(arguments: [
        ("own-chain", "turns"), ("rotation", "rotation"), ("lottery", "lottery"), ("starling", "qbft"),
        ("starling", "pow"),
    ])
    func fourNodesAgree(program: String, consensus: String) throws {
        let arguments = ["--nodes", "4", "--block-time", "1", "--until-block", "4", "--timeout", "60"]
        let (status, output) = try run(program, ["cluster", "--consensus", consensus] + arguments)
        #expect(status == 0 && output.contains("Every node has block 4"), "\(output.suffix(1000))")
    }

    /// Examples/consensus-program decides on the blocks of four nodes.
    @Test(arguments: [("round_robin.py", "external"), ("streamlet.py", "program")])
    func aProgramOutsideDecides(file: String, consensus: String) throws { try decide("python3", file, consensus) }

    @Test(.enabled(if: hasNode, "node is missing (Debian's package nodejs)"))
    func aProgramInJavaScriptDecides() throws { try decide("node", "streamlet.js", "program") }

    private static let hasNode = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").contains {
        FileManager.default.isExecutableFile(atPath: $0 + "/node")
    }

    private func decide(_ interpreter: String, _ file: String, _ consensus: String) throws {
        try with(interpreter, Self.root.path + "/Examples/consensus-program/" + file) { socket in
            let options = [
                "--block-time", "1", "--until-block", "4", "--timeout", "60", "--", "--consensus-program", socket,
            ]
            let (status, text) = try run("starling", ["cluster", "--consensus", consensus] + options)
            #expect(status == 0 && text.contains("Every node has block 4"), "\(text.suffix(1000))")
        }
    }

    @Test(arguments: ["rotation", "hotstuff", "stake", "lottery"])
    func theExamplesHold(program: String) throws {
        let (status, text) = try run(program, ["fuzz", "--schedules", "200", "--validators", "4,7"])
        #expect(status == 5 && text.hasPrefix("\(program) is inconclusive: 200 schedules"), "\(text)")
    }

    /// The example as it is, with all validators for a quorum, and with an exception.
    @Test(
        arguments: [
            ("", "", "program is inconclusive"),
            ("self.has_quorum(seals)", "len(seals) == len(self.validators)", "the chain stalls"),
            ("len(blocks) == 3 and ", "", "IndexError"),
        ] as [(String, String, String)])
    func aProgramGetsItsVerdict(old: String, new: String, expected: String) throws {
        let examples = Self.root.path + "/Examples/consensus-program"
        let source = try String(contentsOfFile: examples + "/streamlet.py", encoding: .utf8)
        let directory = TemporaryDirectory()
        let changed = old.isEmpty ? source : source.replacingOccurrences(of: old, with: new)
        let file = try directory.write("plugin.py", "import sys; sys.path.insert(0, '\(examples)')\n\(changed)".utf8)
        try with("python3", file) { socket in
            let (status, text) = try run(
                "starling", ["fuzz", "--consensus-program", socket, "--schedules", "128", "--validators", "4"])
            #expect(status == (old.isEmpty ? 5 : 1) && text.contains(expected), "\(text)")
        }
    }

    @Test(
        arguments: [
            ([], "choose a consensus"), (["--consensus", "pow"], "no validators"),
            (["--consensus", "external"], "own clocks"),
            (["--consensus", "program"], "needs --consensus-program"),
            (["--consensus-program", "/"], "isn't a socket"),
            (["--consensus", "qbft", "--repeat", "4 faulty=A,B"], "less than a third"),
        ] as [([String], String)])
    func whatCannotBeJudgedIsRefused(options: [String], reason: String) throws {
        let (status, text) = try run("starling", ["fuzz"] + options)
        #expect(status != 0 && text.contains(reason), "\(text)")
    }

    @Test(
        arguments: [
            ["simulate", "no-quorum", "--consensus", "program"], ["simulate", "no-quorum", "--consensus", "external"],
            ["chaos", "--seeds", "1", "--consensus", "program-solo"], ["cluster", "--consensus", "external"],
            ["cluster", "run", "no-quorum", "--consensus", "program"],
            ["simulate", "no-quorum", "--consensus", "qbft", "--consensus-program", "/"],
        ] as [[String]])
    func aMissingPluginIsRefusedUpFront(arguments: [String]) throws {
        let (status, text) = try run("starling", arguments)
        #expect(status == 64 && text.contains("--consensus-program"), "\(text)")
    }

    @Test func aPluginsExceptionEndsTheSimulation() throws {
        let directory = TemporaryDirectory()
        let source = """
            import sys; sys.path.insert(0, '\(Self.root.path)/Examples/consensus-program')
            from starling_consensus import *
            class Broken(Consensus):
                def on_started(self, *arguments, **members): raise ValueError("a bug")
            serve(Broken)
            """
        let file = try directory.write("plugin.py", source.utf8)
        try with("python3", file) { socket in
            let (status, text) = try run("starling", ["simulate", "no-quorum", "--consensus-program", socket])
            #expect(
                status == 1 && text.contains("consensus plugin of node1 failed") && text.contains("a bug"), "\(text)")
        }
    }

    @Test func aPluginRunsInTheSimulator() throws {
        try with("python3", Self.root.path + "/Examples/consensus-program/streamlet.py") { socket in
            let (status, text) = try run("starling", ["simulate", "no-quorum", "--consensus-program", socket])
            #expect(status != 3 && text.contains("ok   all chains agree"), "\(text)")
            #expect(text.contains(/up to block [1-9]/), "\(text)")
        }
    }

    /// Runs a consensus program for the time of `body`, which gets its socket.
    private func with(_ interpreter: String, _ file: String, _ body: (String) throws -> Void) throws {
        let directory = TemporaryDirectory()
        let socket = directory.path("plugin.sock")
        let program = try TestProcess([interpreter, file, socket], output: .standardOnly)
        defer { program.end() }
        // It says so once it listens.
        try #require(!program.nextOutput().isEmpty)
        try body(socket)
    }

    /// What `starling new` writes is the example and its tests, which are built here, under another name.
    @Test(arguments: [("consensus", "Consensus"), ("capability", "Capability")])
    func newPackages(kind: String, type: String) throws {
        let files = FileManager.default
        let directory = TemporaryDirectory()
        let folder = URL(fileURLWithPath: directory.path)
        let new = [LocalClusterTests.executable, "new", kind]
        // A checkout with a debug build. The real one has none if only this tier has run.
        let modules = folder.appendingPathComponent("starling/.build/quick/debug/Modules")
        try FileManager.default.createDirectory(at: modules, withIntermediateDirectories: true)
        try Data().write(to: modules.appendingPathComponent("StarlingCommands.swiftmodule"))
        try Data().write(to: folder.appendingPathComponent("starling/Package.swift"))
        try files.createDirectory(
            at: folder.appendingPathComponent("starling/Tools"), withIntermediateDirectories: true)
        try Data().write(to: folder.appendingPathComponent("starling/Tools/swiftpm"))
        let (status, text) = try TestProcess.run(new + ["relay", "--source", "starling"], in: folder.path)
        #expect(status == 0 && text.contains("starling/Tools/swiftpm quick test"), "\(text)")
        let package = folder.appendingPathComponent("relay")
        let main = try String(
            contentsOf: package.appendingPathComponent("Sources/relay-node/main.swift"), encoding: .utf8)
        let tests = package.appendingPathComponent("Tests/relay-node-tests/Relay\(type)Tests.swift")
        for text in [main, try String(contentsOf: tests, encoding: .utf8)] {
            #expect(text.hasPrefix("import Starling\n") && text.contains("Relay\(type)"))
            #expect(
                !text.contains("Turns") && !text.contains("TurnRules") && !text.contains("Greeting")
                    && !text.contains("OwnChain"), "\(text)")
        }
        #expect(try String(contentsOf: tests, encoding: .utf8).contains("@testable import relay_node\n"))
        #expect(main.contains(kind == "consensus" ? "[RelayConsensus.self]" : "[RelayCapability()]"))
        #expect(try TestProcess.run(new + ["relay"], in: folder.path).status == 64, "nothing is overwritten")
        #expect(try TestProcess.run(new + ["Relay"], in: folder.path).status == 64)
        #expect(text.contains("swiftpm quick run") && text.contains("relay-node fuzz") == (kind == "consensus"))
    }

    @Test func whatAProgramDoesNotKnowIsRefused() throws {
        let (status, output) = try run("starling", ["cluster", "--consensus", "rotation"])
        #expect(status == 64 && output.contains("this binary supports clique, qbft"))
    }

    /// Four of twelve nodes agree on blocks while half of the network is cut off, loses power, or loses packets.
    @Test(arguments: ["partition", "crash-half", "lossy"])
    func agreementIsSafe(scenario: String) throws {
        let (status, output) = try run(
            "rotation",
            ["simulate", scenario, "--consensus", "rotation", "--nodes", "12", "--duration", "40", "--quiet"])
        // 3: safety is broken. The run is too short to judge all else.
        #expect(status != 3 && status != 1 && output.contains("ok   all chains agree"), "\(output.suffix(2000))")
    }
}
