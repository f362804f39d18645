import StarlingPrimitives

extension ConsensusVerdict: CustomStringConvertible {
    /// The human-readable report.
    public var description: String { report(command: "fuzz --consensus \(title)") }

    /// - Parameter command: the command line that fuzzes this consensus.
    package func report(command: String) -> String {
        let count = "\(Words.count(tally.schedules)) schedules"
        let searched =
            "\(count), \(Words.count(tally.systematic)) of them systematic, reached \(Words.count(tally.states)) states"
        var head: String = "\(title) FAILS\(tally.schedules > 0 ? " after \(count)" : "")."
        if holds { head = "\(title) \(isConclusive ? "passes" : "is inconclusive"): \(searched)." }
        if !isConclusive {
            head +=
                "\nNo bug was found, but a pass needs at least \(Words.count(Self.minSchedules)) schedules. Run without "
                + "--duration and --schedules to get a result."
        }
        if tally.beyondBound > 0 {
            head +=
                "\n\(Words.count(tally.beyondBound)) of them forked or stalled after the validator set had shrunk until its "
                + "Byzantine members exceeded the fault bound. They don't count as failures."
        }
        if wasInterrupted { head += "\nInterrupted: this report covers the schedules that ran." }
        let parts = [head, summary] + (holds ? [table] : []) + failures.map { $0.text(command: command) }
        return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private var summary: String {
        let recovery = recovery.map {
            "all nodes have a new \(hasFinalBlocks ? "final block" : "block, and one head,") \(Words.seconds($0.p50)) s after the faults end "
                + "(p95 \(Words.seconds($0.p95)) s, at most \(Words.seconds($0.max)) s)"
        }
        let safety =
            hasFinalBlocks ? "no conflicting or reverted finalized blocks" : "THIS CONSENSUS FINALIZES NO BLOCKS"
        let rules =
            "\(Words.count(tally.forgeries)) forgeries: no crash, no disagreement on validity, at most "
            + "\(tally.signatureChecks) signature checks per forgery"
        let rows: [(name: String, kinds: [Failure.Kind], text: String)] = [
            ("safety", [.conflict, .blame], safety + "; no honest validator penalized"),
            ("liveness", [.standstill], recovery ?? ""),
            ("rules", [.trap, .disagreement, .unsignedBlock, .unchecked, .cost, .endless], rules),
        ]
        return rows.compactMap { name, kinds, text in
            let failed = failures.map(\.kind).filter(kinds.contains).map(\.rawValue)
            guard !failed.isEmpty || tally.schedules > 0 else { return nil }
            let result =
                !failed.isEmpty
                ? "FAIL  " + failed.joined(separator: "; ")
                : holds ? (isConclusive ? "ok    " : "?     ") + text : "?     no violation so far"
            return "  " + Words.padded(name, to: 10) + result
        }.joined(separator: "\n")
    }

    private var table: String {
        func cell(_ times: Percentiles?) -> String {
            times.map { [$0.p50, $0.p95, $0.p99].map(Words.seconds).joined(separator: " / ") } ?? "-"
        }
        let titles = ["validators", "blocks", "block time (s)", "finality (s)", "messages/block", "bytes/block"]
        let rows =
            paces.map { pace in
                let sizes = pace.interval == nil ? ["-", "-"] : [Words.count(pace.messages), formatSize(pace.bytes)]
                return [Words.count(pace.validators), "\(pace.blocks)", cell(pace.interval), cell(pace.finality)]
                    + sizes
            }
        let lines = TextTable(titles, rows: rows, leftAligned: 0).lines.map { "  " + $0 }
        let isCut = paces.contains { $0.interval == nil || hasFinalBlocks && $0.finality == nil }
        return
            (["Without faults, with a period of 1 s, on links of 20 to 80 ms (p50 / p95 / p99):"] + lines
            + (isCut ? ["The measurement ran out of time: raise --duration, or use --schedules instead."] : []))
            .joined(separator: "\n")
    }
}

extension ConsensusVerdict.Failure {
    /// - Parameter command: the command line that fuzzes this consensus.
    package func text(command: String) -> String {
        let numbered = steps.enumerated().map { "  \($0 + 1). \($1)" }
        let again = "To repeat it:\n  \(command) " + options.map(\.shellQuoted).joined(separator: " ")
        let hint =
            kind == .trap && options.contains("--repeat")
            ? "\nWith --backtrace the crash terminates the process, and Swift prints its source line." : ""
        return [
            "\(kind.rawValue.prefix(1).uppercased())\(kind.rawValue.dropFirst()): \(finding).",
            numbered.joined(separator: "\n"),
            chart, again + hint,
        ].filter { !$0.isEmpty }.joined(separator: "\n\n")
    }
}
