import ArgumentParser
import Testing

@testable import Commands

@Suite("Option definitions")
struct OptionTableTests {
    private struct Sample: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "sample", version: "1")

        @Flag(inversion: .prefixedNo) var http = true
        @Flag var mine = false
        @Option(name: [.customLong("http.port"), .customLong("rpcport")]) var port = 8545
        @Option(help: ArgumentHelp(valueName: "enode,…")) var bootnodes: String?
        @Option var dns: [String] = []
        @Option(help: .hidden) var hidden: String?
        @Argument var file: String?
    }

    private struct Conflicting: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "conflicting")

        @Option(name: .customLong("log.format")) var first = ""
        @Option(name: .customLong("log-format")) var second = ""
    }

    @Test func declarationsBecomeDefinitions() throws {
        let options = try OptionTable(Sample.self).options
        #expect(options.map(\.key) == ["http.enabled", "mine", "http.port", "bootnodes", "dns"])
        #expect(options.map(\.names).contains(["http.port", "rpcport"]))
        #expect(
            options.map(\.kind) == [
                .flag(default: true, inverseName: "no-http"), .flag(default: false, inverseName: nil),
                .single(default: "8545"), .commaSeparated(default: nil), .repeated(default: nil),
            ])
    }

    @Test(arguments: [
        ("{", ""), ("\"serializationVersion\" : 0", "\"serializationVersion\" : 1"), ("\"arguments\"", "\"options\""),
        ("\"flag\"", "\"switch\""), ("\"long\"", "\"doubleDash\""), ("\"preferredName\"", "\"name\""),
        ("\"sample\"", "\"other\""),
    ])
    func aChangedDumpFormatIsAnError(_ old: String, _ new: String) throws {
        let json = try HelpDump.json(of: Sample.self).replacing(old, with: new)
        #expect(throws: OptionTableError.self) { try HelpDump.options(of: "sample", in: json) }
    }

    @Test func optionsCannotShareAnEnvironmentVariable() {
        #expect(throws: OptionTableError.conflict(variable: "STARLING_LOG_FORMAT", "log.format", "log-format")) {
            try OptionTable(Conflicting.self)
        }
    }

    @Test func anotherSubcommandsKeyNamesThatSubcommand() throws {
        let table = try #require(try OptionTable.named("node"))
        #expect(table.unknown("topology", nearest: nil).hasSuffix("it belongs to 'cluster'."))
        #expect(try OptionTable.named("simulate") == nil)
    }
}
