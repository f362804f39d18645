import ArgumentParser
import StarlingCommandSupport
import StarlingEngines
import StarlingScenarios

/// The options of `starling simulate twins`.
struct TwinsOptions: ParsableArguments {
    /// The word that selects this mode in place of a scenario name.
    static let name = "twins"
    static let about = "Twins tests of the consensus alone: duplicated validators equivocate like Byzantine ones."

    @Option(help: ArgumentHelp("Number of validators, 1 to 10.", valueName: "count"))
    var validators = 4

    @Option(
        help: ArgumentHelp(
            "Number of cases. Default: the systematic ones, and 1000 random ones.", valueName: "count"))
    var cases: Int?

    func validate() throws {
        guard (1...10).contains(validators) else { throw ValidationError("--validators must be 1 to 10") }
        guard cases.map({ $0 > 0 }) ?? true else { throw ValidationError("--cases must be at least 1") }
    }

    func run(_ plugin: any ConsensusPlugin.Type, seed: UInt64, quiet: Bool) throws {
        let campaign = try TwinsCampaign(plugin, validators: validators)
        let count = cases ?? campaign.systematic.count + 1000
        let bar = ProgressLine(showsBar: !quiet)
        let failure = try campaign.run(count, seed: seed) { done in
            bar.update(Double(done) / Double(count), "\(done) of \(counted(count, "case"))")
        }
        bar.end()
        guard let failure else {
            return print(
                "\(counted(count, "case")) with \(counted(validators, "validator")): no conflicting finalized blocks, and no stall"
            )
        }
        print("\(failure)")
        print(
            "to repeat: \(Program.name) simulate \(Self.name) --consensus \(plugin.title) --validators "
                + "\(validators) --seed \(seed) --cases \(failure.number)")
        throw ExitCode(failure.kind == .safety ? 3 : 4)
    }
}
