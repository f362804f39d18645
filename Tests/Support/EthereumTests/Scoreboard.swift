import Foundation

/// `conformance evm`: runs tests, prints each failure, and at the end how many have passed at each fork.
public final class Scoreboard {
    private static let usage = """
        usage: conformance evm --tests FOLDER [--only NAME] [--fork FORK] [--quick] [--trace] [--threads N]

        Runs the state tests and chains of https://github.com/ethereum/tests that are below FOLDER.
          --only NAME    only tests with this in their name, which a failure's line begins with
          --fork FORK    only this fork, such as Cancun
          --quick        without the loops of billions of gas, which take most of the time:
                         \(TestRun.longFiles.joined(separator: ", "))
          --trace        print each instruction (EIP-3155)
          --threads N    as many tests at the same time; by default one for each core
        """

    private var passed: [String: Int] = [:]
    private var counted: [String: Int] = [:]
    private var reasons: [String: Int] = [:]
    private var failures = 0

    private init() {}

    /// - Returns: the program's status: 0 if all tests have passed.
    public static func main(_ arguments: [String]) -> Int32 {
        var rest = arguments[...]
        var run = TestRun("")
        while let option = rest.popFirst() {
            switch option {
            case "--tests": run.folder = rest.popFirst() ?? ""
            case "--only": run.only = rest.popFirst()
            case "--fork": run.fork = rest.popFirst()
            case "--quick": run.isQuick = true
            case "--trace": (run.traces, run.threads) = (true, 1)
            case "--threads": run.threads = rest.popFirst().flatMap { Int($0) } ?? run.threads
            case "--help", "-h":
                print(usage)
                return 0
            default:
                print("conformance: unknown option '\(option)'\n\(usage)")
                return 2
            }
        }
        guard FileManager.default.fileExists(atPath: run.folder), run.threads > 0 else {
            print("conformance: there is no folder '\(run.folder)'\n\(usage)")
            return 2
        }
        nonisolated(unsafe) let scoreboard = Scoreboard()
        let line = ProgressLine()
        if !run.traces { line.start() }
        run.run(begin: { line.begin($0) }) { file, results, progress in
            line.end(file) { scoreboard.add(results, progress) }
        }
        line.stop()
        if run.isQuick { print("left out: \(TestRun.longFiles.joined(separator: ", "))") }
        return scoreboard.finish()
    }

    /// Counts the results of a file. The run calls this from one thread at a time.
    ///
    /// - Returns: how far the run is.
    private func add(_ results: [TestResult], _ progress: Double) -> String {
        for result in results {
            switch result.verdict {
            case .passed:
                passed[result.fork, default: 0] += 1
                counted[result.fork, default: 0] += 1
            case .failed(let why):
                counted[result.fork, default: 0] += 1
                failures += 1
                // At once, also if the next test should trap.
                FileHandle.standardOutput.write(Data("\(result.name) \(result.fork): \(why)\n".utf8))
            case .uncounted(let reason): reasons[reason, default: 0] += 1
            }
        }
        let total = counted.values.reduce(0, +)
        return "\(Int(progress * 100)) % of the files, \(total) tests, \(failures) failed"
    }

    private func finish() -> Int32 {
        for (reason, count) in reasons.sorted(by: { $0.key < $1.key }) { print("not counted: \(count): \(reason)") }
        for (fork, count) in counted.sorted(by: { $0.key < $1.key }) { print("\(fork): \(passed[fork] ?? 0)/\(count)") }
        let total = counted.values.reduce(0, +)
        print("all: \(total - failures)/\(total)")
        return failures == 0 && total > 0 ? 0 : 1
    }
}
