import ArgumentParser
import Foundation
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingLabCommands
@testable import StarlingNodeCommands

@Suite("Option definitions")
struct OptionTableTests {
    private struct Sample: ParsableCommand {
        static let configuration = CommandConfiguration(commandName: "sample", version: "1")

        @Flag("http", hasInverse: true, help: "") var http = true
        @Flag("mine", help: "") var mine = false
        @Option("http.port", "rpcport", "p", value: "port", help: "") var port = 8545
        @Option("bootnodes", value: "enode,…", help: "") var bootnodes: String?
        @Option("dns", value: "url", help: "") var dns: [String] = []
        @Option(help: .hidden) var hidden: String?
        @Argument var file: String?
    }

    /// The output of `--experimental-dump-help`.
    private struct HelpDump: Decodable {
        struct Command: Decodable { let arguments: [Argument] }
        struct Name: Decodable { let kind, name: String }

        struct Argument: Decodable {
            let kind, valueName: String
            let names: [Name]?
            let shouldDisplay, isRepeating: Bool
            let defaultValue, abstract, sectionTitle: String?

            var longNames: [String] { (names ?? []).filter { $0.kind == "long" }.map(\.name) }
        }

        let command: Command
    }

    @Test func declarationsBecomeDefinitions() throws {
        let options = OptionTable(Sample.self).options
        #expect(options.map(\.key) == ["http.enabled", "mine", "http.port", "bootnodes", "dns"])
        #expect(options.map(\.names).contains(["http.port", "rpcport"]))
        #expect(
            options.map(\.kind) == [
                .flag(default: true, inverseName: "no-http"), .flag(default: false, inverseName: nil),
                .single(default: "8545"), .single(default: nil), .repeated,
            ])
        let sample = try Sample.parse(["-p", "1", "--no-http"])
        #expect(sample.port == 1 && !sample.http)
    }

    /// Fails if a visible option or a group lacks an initializer of OptionDeclarations.swift.
    @Test(arguments: OptionTable.names)
    func theTableMatchesTheHelp(_ name: String) throws {
        let request = try #require(throws: (any Error).self) {
            _ = try RootCommand.parseAsRoot([name, "--experimental-dump-help"])
        }
        let dump = try JSONDecoder().decode(HelpDump.self, from: Data(RootCommand.message(for: request).utf8))
        let options = try #require(OptionTable.named(name)).options
        let omitted = Set(["help", "version"] + options.compactMap(\.inverseName))
        let listed = dump.command.arguments.filter { $0.shouldDisplay && !omitted.isSuperset(of: $0.longNames) }
        try #require(options.map(\.names) == listed.map(\.longNames))
        for (option, argument) in zip(options, listed) {
            #expect(option.help == argument.abstract && option.section == argument.sectionTitle)
            #expect(option.valueName == argument.valueName && option.isRepeated == argument.isRepeating)
            #expect(option.isFlag == (argument.kind == "flag"))
            switch option.kind {
            case .flag(let isOn, _): #expect(isOn == (argument.defaultValue == "--\(option.name)"))
            case .single(let text): #expect(text == argument.defaultValue)
            case .repeated: #expect(argument.defaultValue == nil)
            }
        }
    }

    @Test(arguments: ["discovery", "ring", "sentries"])
    func aNodeAcceptsTheArgumentsFromItsCluster(_ topology: String) throws {
        let line = "--nodes 6 --topology \(topology) --gas-limit 50000 --metrics --sidecar chat/1/4 --verbosity 4"
        var options = try ClusterCommand.parse(line.components(separatedBy: " ")).clusterOptions()
        try ClusterLayoutTests.inFolder { directory in
            options.datadir = directory
            let layout = try options.layout()
            for node in [layout.nodes[0], layout.nodes[5]] {
                let command = try NodeCommand.parse(Array(layout.arguments(of: node, options).dropFirst()))
                #expect(command.peers.port == node.port && command.http.port == node.httpPort)
                #expect(command.log.verbosity.level == 4 && command.shutdown.untilStdinCloses)
            }
        }
    }

    @Test func theClusterReservesOnlyOptionsThatExist() throws {
        let table = try #require(OptionTable.named("node"))
        let hidden = ClusterOptions.ownOptions.filter { table.entry(longName: String($0.dropFirst(2))) == nil }
        #expect(hidden == ["--until-stdin-closes"])
    }

    @Test func anotherSubcommandsKeyNamesThatSubcommand() throws {
        let table = try #require(OptionTable.named("node"))
        #expect(table.unknown("topology", nearest: nil).hasSuffix("it belongs to 'cluster'."))
        #expect(OptionTable.named("simulate") == nil)
    }
}
