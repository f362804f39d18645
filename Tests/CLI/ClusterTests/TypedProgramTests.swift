import Foundation
import Testing

@testable import Cluster

/// Nodes without a chain, each a process with a user who types.
@Suite("Examples/Chat and Examples/KeyValue", .timeLimit(.minutes(2)))
struct TypedProgramTests {
    @Test func whatOneTypesTheOtherReads() async throws {
        let ports = try FreePorts.find(2)
        let first = try TypedProgram("chat", ["\(ports[0])"])
        let enode = try first.line()
        #expect(enode.hasPrefix("enode://"))
        let second = try TypedProgram("chat", ["\(ports[1])", enode])
        _ = try second.line()
        // Until they are connected, nobody is there to read it.
        while !first.hasOutput {
            try second.type("hello \u{1b}[31m")
            try await Task.sleep(for: .milliseconds(100))
        }
        #expect(try first.line().hasSuffix(": hello \\u{1b}[31m"), "a peer can't write to the terminal as it likes")
        try first.type("good evening")
        #expect(try second.line().hasSuffix(": good evening"))
        #expect(try second.end() == 0 && first.interrupt() == 0)
    }

    /// The third one knows only the second, and comes when the first value is written.
    @Test func aValueReachesAllNodes() throws {
        let ports = try FreePorts.find(3)
        let first = try TypedProgram("key-value", ["\(ports[0])"])
        let second = try TypedProgram("key-value", ["\(ports[1])", try first.line()])
        let enode = try second.line()
        try first.type("colour red")
        #expect(try first.line().hasPrefix("colour = red, by 0x"))
        #expect(try second.line().hasPrefix("colour = red, by 0x"))
        let third = try TypedProgram("key-value", ["\(ports[2])", enode])
        #expect(try third.line().hasPrefix("enode://"))
        #expect(try third.line().hasPrefix("colour = red, by 0x"))
        try third.type("colour blue")
        for program in [third, second, first] { #expect(try program.line().hasPrefix("colour = blue, by 0x")) }
        #expect(try first.interrupt() == 0 && second.end() == 0 && third.end() == 0)
    }

    @Test(arguments: ["chat", "key-value", "crawler"])
    func mistakesAreExplained(program: String) throws {
        let wrong = try TypedProgram(program, program == "crawler" ? ["enode://12"] : ["30303", "enode://12"])
        #expect(try wrong.line().contains("enode:// must be followed by a public key"))
        #expect(wrong.status() == 64)
        let help = try TypedProgram(program, ["--help"])
        #expect(try help.line().hasPrefix("OVERVIEW: ") && help.status() == 0)
    }
}
