import ArgumentParser
import StarlingCommandSupport
import StarlingEngines
import StarlingFuzzer
import StarlingRuntime

package struct FuzzCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fuzz",
        abstract: "Fuzz a consensus protocol for safety and liveness bugs, and measure its performance.",
        discussion: """
            A coverage-guided fuzzer runs the validators in virtual time under fault schedules: lost, delayed and forged messages, \
            restarts, clock skew, and Byzantine validators that run as twins. It checks that no conflicting blocks are finalized, no \
            honest validator is penalized, no node crashes, and the chain resumes after the faults.

            By default, it runs for a minute, or longer if \(ConsensusVerdict.minSchedules) schedules need more time, and \
            stops at the first bug. A failing schedule is minimized and shown as a sequence chart. See docs/guides/fuzzer.md.

            Exit codes:
              0    No bug was found in at least \(ConsensusVerdict.minSchedules) schedules.
              1    A bug was found.
              5    Inconclusive: no bug, but --duration or --schedules allowed fewer.
              130  Interrupted by Ctrl-C. The report covers the schedules that ran.
            """)

    @Option(
        help: ArgumentHelp("Consensus. Default: the custom consensus of this binary.", valueName: "name"),
        completion: .list(Program.pluginNames))
    var consensus: String?

    @Option(help: ExternalConsensus.help, completion: .file())
    var consensusProgram: String?

    @Option(
        help: ArgumentHelp("Time limit, such as 90s or 10m. Default: until there is a result.", valueName: "time"),
        transform: DurationArgument.seconds)
    var duration: Double?

    @Option(help: ArgumentHelp("Number of schedules; the result is then the same on any machine.", valueName: "count"))
    var schedules: Int?

    @Option(help: ArgumentHelp("Seed of the random schedules.", valueName: "number"))
    var seed: UInt64 = 1

    @Option(help: ArgumentHelp("Numbers of validators for the performance measurement, up to 1000.", valueName: "list"))
    var validators = "4,7,25,100"

    @Flag(help: "After a failure, look for other kinds of failures.")
    var keepGoing = false

    @Flag(help: "Disable coverage guidance and use purely random schedules, for comparison.")
    var plain = false

    @Option(
        name: .customLong("repeat"),
        help: ArgumentHelp("Run one schedule, and print its sequence chart.", valueName: "schedule"))
    var repeated: String?

    @Flag(help: "With --repeat: let a crash terminate the process, so that Swift prints a backtrace.")
    var backtrace = false

    private var external: ExternalConsensus { ExternalConsensus(socket: consensusProgram) }

    private var sizes: [Int] { validators.split(separator: ",", omittingEmptySubsequences: false).map { Int($0) ?? 0 } }

    func validate() throws {
        if let consensus { try Program.validate(consensus: consensus) }
        guard (1...86_400).contains(duration ?? 1) else { throw ValidationError("--duration must be 1s to 24h") }
        guard schedules ?? 0 >= 0 else { throw ValidationError("--schedules must be 0 or more") }
        guard sizes.allSatisfy((1...1000).contains) else {
            throw ValidationError("--validators must be numbers from 1 to 1000, such as 4,7,25")
        }
        guard !backtrace || repeated != nil else { throw ValidationError("--backtrace needs --repeat") }
    }

    func run() throws {
        let plugin = try plugin()
        let engine: EngineUnderTest = external.probing(plugin).engineUnderTest(plugin)
        let command: String = "\(Program.name) fuzz --consensus \(plugin.title)" + external.option
        try repeated.map { try runAgain($0, engine, command) } ?? search(engine, command)
    }

    private func plugin() throws -> any ConsensusPlugin.Type {
        let own = Program.ownPlugins.map { $0.title }
        let name = consensus ?? external.impliedConsensus ?? (own.count == 1 ? own[0] : nil)
        guard let plugin = Program.plugins.first(where: { $0.title == name }) else {
            throw ValidationError(
                "choose a consensus, such as --consensus \(own.first ?? QBFT.title), or a --consensus-program")
        }
        guard plugin.title != ProofOfWork.title else {
            throw ValidationError("--consensus \(plugin.title) has no validators, and the fuzzer tests their agreement")
        }
        try Program.requireValidatorMessages(plugin.title)
        try external.check(plugin.title, inVirtualTime: true)
        return plugin
    }

    var plan: ConsensusVerdict.Plan {
        var plan = ConsensusVerdict.Plan()
        plan.time = duration.map { .seconds($0) }
        if duration == nil, schedules == nil {
            plan.time = .seconds(60)
            plan.requiredSchedules = ConsensusVerdict.minSchedules
        }
        (plan.schedules, plan.seed, plan.keepsGoing, plan.isGuided) = (schedules ?? .max, seed, keepGoing, !plain)
        plan.sizes = Set(sizes).subtracting([4]).sorted()
        return plan
    }

    private func search(_ engine: EngineUnderTest, _ command: String) throws {
        DebugBuild.warnAboutSpeed()
        var plan = plan
        let signals: SignalTrap = SignalTrap()
        plan.isInterrupted = { signals.wasCaught }
        let bar = ProgressLine()
        let verdict = ConsensusVerdict(of: engine, plan) { bar.update($0, $1) }
        bar.end()
        print(verdict.report(command: command))
        if !verdict.holds { throw ExitCode.failure }
        if verdict.wasInterrupted { throw ExitCode.interrupted }
        if !verdict.isConclusive { throw ExitCode(5) }
    }

    private func runAgain(_ schedule: String, _ engine: EngineUnderTest, _ command: String) throws {
        let result: (failure: ConsensusVerdict.Failure?, chart: String)
        do throws(ScheduleError) {
            result = try ConsensusVerdict.repeat(schedule, with: engine, isUnguarded: backtrace)
        } catch {
            throw ValidationError("--repeat: \(error); see docs/specs/fuzzer.md for the syntax")
        }
        guard let failure = result.failure else {
            return print("\(result.chart)\n\n\(engine.plugin.title) passes this schedule.")
        }
        print(failure.text(command: command))
        throw ExitCode.failure
    }
}
