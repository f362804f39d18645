import ArgumentParser
import Consensus
import EthService
import Foundation
import Trials

struct VerdictCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verdict", abstract: "Search a consensus for mistakes, and measure its pace.",
        discussion: """
            Validators run in virtual time while messages are lost, late or forged, nodes restart, clocks are wrong, and the faulty \
            ones run twice. No two blocks of a height may become final, nobody honest may be blamed, no node may trap, and after \
            the faults the chain must go on.

            A failure is shrunk to its fewest steps, and drawn. The exit code is then 1. See docs/guides/fuzzer.md.
            """)

    @Option(
        help: ArgumentHelp("Consensus. Default: the one that this program adds.", valueName: "name"),
        completion: .list(StarlingProgram.pluginNames))
    var consensus: String?

    @Option(
        help: ArgumentHelp(
            "Unix socket of a program that is the consensus (docs/specs/consensus-plugin.md).", valueName: "path"),
        completion: .file())
    var consensusProgram: String?

    @Option(help: ArgumentHelp("Time for all of it. Default: 60, unless --schedules is given.", valueName: "count"))
    var seconds: Int?

    @Option(help: ArgumentHelp("Number of schedules; the verdict is then the same on any machine.", valueName: "count"))
    var schedules: Int?

    @Option(help: ArgumentHelp("Seed of the random schedules.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Numbers of validators with which the pace is measured, up to 1000.", valueName: "list"))
    var validators = "4,7,25,100"

    @Flag(help: "After a failure, look for other kinds of failures.")
    var keepGoing = false

    @Flag(help: "Draw all schedules at random, without a look at earlier ones, for comparison.")
    var plain = false

    @Option(name: .customLong("repeat"), help: ArgumentHelp("Run one schedule, and draw it.", valueName: "schedule"))
    var repeated: String?

    @Flag(help: "With --repeat: let a trap end the program, so that Swift names its line.")
    var backtrace = false

    private var sizes: [Int] { validators.split(separator: ",", omittingEmptySubsequences: false).map { Int($0) ?? 0 } }

    func validate() throws {
        if let consensus { try StarlingProgram.validate(consensus: consensus) }
        guard (1...86_400).contains(seconds ?? 1) else { throw ValidationError("--seconds must be 1 to 86400") }
        guard schedules ?? 0 >= 0 else { throw ValidationError("--schedules must be 0 or more") }
        guard sizes.allSatisfy((1...1000).contains) else {
            throw ValidationError("--validators must be numbers from 1 to 1000, such as 4,7,25")
        }
        guard !backtrace || repeated != nil else { throw ValidationError("--backtrace needs --repeat") }
    }

    func run() throws {
        let plugin = try plugin()
        var (contender, command) = (Contender(plugin), "\(StarlingProgram.name) verdict --consensus \(plugin.title)")
        if let path = consensusProgram {
            guard (try? FileManager.default.attributesOfItem(atPath: path))?[.type] as? FileAttributeType == .typeSocket
            else {
                throw CleanExit.failure(
                    "verdict: \(path) isn't a socket; start the program first, and name the socket that it listens on")
            }
            let program = LockstepProgram(path: path)
            (contender.driver, contender.isLost) = (program.driver, { program.isLost })
            command += " --consensus-program " + ConsensusVerdict.Failure.quoted(path)
        }
        try repeated.map { try runAgain($0, contender, command) } ?? search(contender, command)
    }

    private func plugin() throws -> any ConsensusPlugin.Type {
        let own = StarlingProgram.ownPlugins.map { $0.title }
        let name = consensus ?? (consensusProgram != nil ? QuorumSealing.title : own.count == 1 ? own[0] : nil)
        guard let plugin = StarlingProgram.plugins.first(where: { $0.title == name }) else {
            throw ValidationError(
                "name a consensus, such as --consensus \(own.first ?? QBFT.title), or a --consensus-program")
        }
        let forPrograms = ConsensusProgram.plugins.map { $0.title }
        let obstacle =
            switch (plugin.title, consensusProgram) {
            case (ProofOfWork.title, _): "has no validators, whom a verdict is about"
            case (External.title, _): "is for programs that read their own clocks, so it doesn't run in virtual time"
            case (let title, nil): forPrograms.contains(title) ? "needs --consensus-program" : ""
            case (let title, _):
                forPrograms.contains(title) ? "" : "takes no program; name \(forPrograms.joined(separator: " or "))"
            }
        guard obstacle.isEmpty else { throw ValidationError("--consensus \(plugin.title) \(obstacle)") }
        return plugin
    }

    private func search(_ contender: Contender, _ command: String) throws {
        var plan = ConsensusVerdict.Plan()
        plan.time = (seconds ?? (schedules == nil ? 60 : nil)).map { .seconds($0) }
        (plan.schedules, plan.seed, plan.keepsGoing, plan.isGuided) = (schedules ?? .max, seed, keepGoing, !plain)
        plan.sizes = Set(sizes).subtracting([4]).sorted()
        let bar = ProgressBar(isShown: true)
        let verdict = ConsensusVerdict(of: contender, plan) { bar.update($0, $1) }
        bar.clear()
        print(verdict.report(command: command))
        if !verdict.holds { throw ExitCode.failure }
    }

    private func runAgain(_ schedule: String, _ contender: Contender, _ command: String) throws {
        let result: (failure: ConsensusVerdict.Failure?, chart: String)
        do throws(ScheduleError) {
            result = try ConsensusVerdict.repeat(schedule, with: contender, isUnguarded: backtrace)
        } catch {
            throw ValidationError("--repeat: \(error); docs/guides/fuzzer.md has the form")
        }
        guard let failure = result.failure else {
            return print("\(result.chart)\n\n\(contender.plugin.title) holds in this schedule.")
        }
        print(failure.text(command: command))
        throw ExitCode.failure
    }
}
