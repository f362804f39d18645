import ArgumentParser
import Chain
import Consensus
import DevP2P
import Foundation
import Primitives
import Testing

@testable import Commands
@testable import NodeRPC
@testable import StarlingJSONRPC

/// What programs, scripts and dashboards know of earlier releases by name. A name may be added to the files, never removed.
enum ReleasedNames {
    static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appending(path: "Names")

    /// The lines of a file in `Names` that aren't among `names`.
    static func missing(in names: Set<String>, _ file: String) throws -> [String] {
        try lines(file).filter { !names.contains($0) }
    }

    static func lines(_ file: String) throws -> [String] {
        let lines = try String(contentsOf: folder.appending(path: file + ".txt"), encoding: .utf8).split(
            separator: "\n")
        #expect(lines.count > 10)
        return lines.map(String.init)
    }
}

@Suite("Names of earlier releases")
struct ReleasedNamesTests {
    @Test("each option is still there")
    func options() throws {
        let request = try #require(throws: (any Error).self) {
            _ = try RootCommand.parseAsRoot(["--experimental-dump-help"])
        }
        let tree = try JSONDecoder().decode(CommandTree.self, from: Data(RootCommand.message(for: request).utf8))
        let options = Set(tree.command.options([]))
        for line in try ReleasedNames.missing(in: options, "options") {
            let current = withCurrentNames(line.components(separatedBy: " ") + ["value"]).dropLast()
            #expect(options.contains(current.joined(separator: " ")), "\(line)")
        }
    }

    @Test("each method of JSON-RPC is still there")
    func methods() throws {
        let ofConsensus = (Clique.methods + QBFT.methods).map(\.name)
        let names = (RPCMethod.all + RPCMethod.enginePort).map(\.name) + ofConsensus
        #expect(try ReleasedNames.missing(in: Set(names), "methods").isEmpty)
    }

    @Test("each metric of QBFT is still there")
    func metrics() throws {
        var genesis = Genesis.devnet()
        QBFT.configure(&genesis, producers: [Address()], period: 1)
        let names = Set(try #require(QBFT(genesis: genesis, key: nil)).namedMetrics.map(\.name))
        for name in ["height", "round", "highest_round", "validators", "round_changes_total", "offences_total"] {
            #expect(names.contains("qbft_" + name))
        }
    }
}

/// What `starling --experimental-dump-help` prints.
private struct CommandTree: Decodable {
    struct Command: Decodable {
        struct Argument: Decodable {
            struct Name: Decodable {
                let kind, name: String
            }

            let names: [Name]?
        }

        let commandName: String
        let subcommands: [Command]?
        let arguments: [Argument]?

        /// Each option with the subcommand that has it, such as `node --port`.
        func options(_ path: [String]) -> [String] {
            var options: [String] = []
            for argument in arguments ?? [] {
                for name in argument.names ?? [] {
                    let option: String = (name.kind == "long" ? "--" : "-") + name.name
                    options.append((path + [option]).joined(separator: " "))
                }
            }
            for command in subcommands ?? [] { options += command.options(path + [command.commandName]) }
            return options
        }
    }

    let command: Command
}
