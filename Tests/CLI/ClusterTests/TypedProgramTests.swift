import Foundation
import StarlingEthRuntime
import StarlingTestIO
import Testing

@testable import StarlingCluster

/// Nodes without a chain, each a process with a user who types.
@Suite("Examples/Chat and Examples/KeyValue", .timeLimit(.minutes(2)))
struct TypedProgramTests {
    private func start(_ example: String, _ arguments: [String]) throws -> TestProcess {
        try TestProcess([TestProcess.built(example)] + arguments)
    }

    @Test func whatOneTypesTheOtherReads() async throws {
        let ports = try FreePorts.find(2)
        let first = try start("chat", ["\(ports[0])"])
        let enode = try first.line()
        #expect(enode.hasPrefix("enode://"))
        let second = try start("chat", ["\(ports[1])", enode])
        _ = try second.line()
        // Until they are connected, nobody is there to read it.
        while !first.hasOutput {
            try second.write("hello \u{1b}[31m\n")
            try await Task.sleep(for: .milliseconds(100))
        }
        #expect(try first.line().hasSuffix(": hello \\u{1b}[31m"), "a peer can't write to the terminal as it likes")
        try first.write("good evening\n")
        #expect(try second.line().hasSuffix(": good evening"))
        #expect(try second.finish().status == 0 && first.end(SIGINT) == 0)
    }

    /// The third one knows only the second, and comes when the first value is written.
    @Test func aValueReachesAllNodes() throws {
        let ports = try FreePorts.find(3)
        let first = try start("key-value", ["\(ports[0])"])
        let second = try start("key-value", ["\(ports[1])", try first.line()])
        let enode = try second.line()
        try first.write("colour red\n")
        #expect(try first.line().hasPrefix("colour = red, by 0x"))
        #expect(try second.line().hasPrefix("colour = red, by 0x"))
        let third = try start("key-value", ["\(ports[2])", enode])
        #expect(try third.line().hasPrefix("enode://"))
        #expect(try third.line().hasPrefix("colour = red, by 0x"))
        try third.write("colour blue\n")
        for program in [third, second, first] { #expect(try program.line().hasPrefix("colour = blue, by 0x")) }
        #expect(try first.end(SIGINT) == 0 && second.finish().status == 0 && third.finish().status == 0)
    }

    @Test(arguments: ["chat", "key-value", "crawler"])
    func mistakesAreExplained(program: String) throws {
        let wrong = try start(program, program == "crawler" ? ["enode://12"] : ["30303", "enode://12"])
        #expect(try wrong.line().contains("enode:// must be followed by a public key"))
        #expect(wrong.wait() == 64)
        let help = try start(program, ["--help"])
        #expect(try help.line().hasPrefix("OVERVIEW: ") && help.wait() == 0)
    }
}
