import ArgumentParser
import Foundation
import StarlingFuzzer
import StarlingVirtualNetwork
import Testing

@testable import StarlingCommandSupport
@testable import StarlingCommands
@testable import StarlingLabCommands
@testable import StarlingNodeCommands
@testable import StarlingToolCommands

@Suite("Help and option values")
struct CommandLineTests {
    private func parse(_ line: String, _ environment: [String: String] = [:]) throws -> any ParsableCommand {
        try RootCommand.parse(line.components(separatedBy: " "), environment: environment)
    }

    private func message(_ line: String, _ environment: [String: String] = [:]) throws -> String {
        RootCommand.message(for: try #require(throws: (any Error).self) { _ = try parse(line, environment) })
    }

    @Test func anUnsupportedAnvilOptionNamesItsAlternative() throws {
        #expect(try message("dev --state s.json").contains("use --datadir"))
    }

    @Test func theShortHelpFitsOneScreenAndMatchesTheOptions() throws {
        let lines = try message("node -h").components(separatedBy: "\n")
        #expect(lines.count < 24 && lines.dropLast().allSatisfy { $0.count <= 80 })
        let table = try #require(OptionTable.named("node"))
        for line in lines where line.hasPrefix("  --") {
            let option = try #require(table.entry(longName: String(line.dropFirst(4).prefix { $0 != " " }))).option
            #expect(option.isFlag || line.contains("<\(option.valueName)>"))
            if case .single(let value?) = option.kind { #expect(line.contains(value)) }
        }
    }

    @Test(arguments: [
        "clustr": "cluster", "cluster stauts": "cluster status", "disrupt 1": "cluster disrupt", "sim": "simulate",
        "cluster stauts --help": "cluster status", "clustr -h": "cluster", "help clustr": "cluster",
    ])
    func aMistypedCommandGetsASuggestion(_ line: String, _ meant: String) throws {
        #expect(try message(line).contains("Did you mean '\(Program.name) \(meant)'?"))
    }

    @Test func valuesHaveTheSameFormEverywhere() throws {
        #expect(try (parse("node --verbosity debug") as? NodeCommand)?.log.verbosity.level == 4)
        #expect(try (parse("cluster", ["STARLING_VERBOSITY": "WARN"]) as? ClusterCommand)?.verbosity.level == 2)
        #expect(try (parse("db stats --hoodi") as? DatabaseCommand.Stats)?.target.network.network == "hoodi")
        #expect(try (parse("simulate steady --duration 2m") as? SimulateCommand)?.duration == 120)
        #expect(try message("fuzz --duration nan").contains("use a number of seconds"))
        #expect(try message("node", ["STARLING_MINE": "maybe"]).hasSuffix("must be true or false"))
        #expect(Completions.topologies.allSatisfy { NetworkShape($0) != nil })
    }

    @Test func onlyALimitEndsTheFuzzerWithoutAResult() throws {
        #expect(try FuzzCommand.parse([]).plan.requiredSchedules == ConsensusVerdict.minSchedules)
        for limit in ["--duration", "--schedules"] {
            #expect(try FuzzCommand.parse([limit, "5"]).plan.requiredSchedules == 0)
        }
    }

    @Test func aLongPackageNameGetsAShortCapabilityName() throws {
        #expect(try parse("new consensus tendermint") is NewCommand)
        let files = PackageTemplate(.consensus, name: "tendermint", source: "starling").files
        let main = try #require(files.first { $0.path.hasSuffix("main.swift") }).content
        #expect(main.contains(#"CapabilityName("tendermi","#) && main.contains(#"title = "tendermint""#))
    }
}
