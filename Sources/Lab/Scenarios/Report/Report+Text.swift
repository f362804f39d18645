import StarlingFaults
package import StarlingLab

extension Report {
    /// The summary for a terminal.
    ///
    /// - Parameter command: the command that repeats the run.
    package func text(command: String) -> String {
        var lines = ["", "\(scenario), seed \(seed): \(about)", ""]
        func line(_ name: String, _ value: String) {
            lines.append("  " + name + String(repeating: " ", count: max(1, 22 - name.count)) + value)
        }
        line("nodes", "\(nodes)" + (adversaries > 0 ? ", of which \(adversaries) are adversarial" : ""))
        line(
            "crypto", crypto == "plain" ? "plain (sessions and discovery; blocks and transactions are signed)" : "real")
        line(
            "time",
            "\(Text.short(seconds)) s simulated in \(Text.short(realSeconds)) s, "
                + "\(Text.short(realSeconds / max(seconds, 0.001))) s per simulated second"
                + (processorSeconds > 0 ? " (\(Text.short(processorSeconds / max(seconds, 0.001))) s of CPU time)" : "")
        )
        line("events", Text.grouped(Double(events)))
        line("height", "\(height)")
        line("blocks", Self.text(blocks))
        line("transactions", Self.text(transactions))
        line(
            "duplicates",
            "\(Text.short(blockDuplicates)) per block and \(Text.short(transactionDuplicates)) per transaction, at each node"
        )
        if let delivery { line("delivered", "\(delivery.text), in \(Text.short(delivery.seconds)) s") }
        if let recovery { line("recovered", recovery.text) }
        if let flood { line("flood", flood.text) }
        line("upload per node", Self.text(bytesPerSecond, Text.rate) + ", peak \(Text.rate(peakBytesPerSecond))")
        line("peers", Self.text(peers, Text.short))
        line("discovery table", Self.text(tableEntries, Text.short))
        let honest = bans.filter(\.isOfHonest).count
        line("bans", bans.isEmpty ? "none" : "\(bans.count), of honest nodes \(honest)")
        if !offences.isEmpty {
            let named = offences.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map { "\($0.value) \($0.key)" }
            line("offences", named.joined(separator: ", "))
            let honest = offencesAmongHonest.sorted { ($1.value, $0.key) < ($0.value, $1.key) }
            line(
                "among honest nodes",
                honest.isEmpty ? "none" : honest.map { "\($0.value) \($0.key)" }.joined(separator: ", "))
        }
        if !refusedSubmissions.isEmpty {
            let named = refusedSubmissions.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }
            line("refused submissions", named.joined(separator: ", "))
        }
        if deepestReorganization > 0 {
            line("reorganization depth", deepestReorganization == 1 ? "1 block" : "\(deepestReorganization) blocks")
        }
        line("trace", traceHash)
        lines.append("")
        lines += verdicts.map { "  " + $0.line }
        if exitCode != 0 { lines += ["", "  \(verdicts.summary); to repeat: \(command)"] }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func text(_ spread: Spread) -> String {
        guard spread.count > 0 else { return "no samples" }
        return
            "\(spread.count) samples, \(Text.percent(spread.reached)) of nodes reached; p50 \(Text.time(spread.p50)), "
            + "p95 \(Text.time(spread.p95)), p99 \(Text.time(spread.p99))"
    }

    private static func text(_ range: Range, _ format: (Double) -> String) -> String {
        "\(format(range.median)) (\(format(range.least)) to \(format(range.most)))"
    }
}

extension Report.Delivery {
    var text: String {
        "\(Text.finePercent(share)) of \(Text.grouped(Double(pairs))), \(Text.finePercent(worst)) at worst"
            + (worstNode.map { ", \(Text.finePercent(worstNodeShare)) at \(Roster.name($0))" } ?? "")
    }
}

extension Report.Flood {
    var text: String {
        "\(included) of \(users) honest transactions mined; \(mined) of the attackers' mined, for "
            + "\(Text.short(ether)) ether in fees"
    }
}

extension Report.Recovery {
    var text: String {
        seconds > longest
            ? "not within \(longest) s of \(disruptions) disruptions"
            : "within \(seconds) s of \(disruptions) disruptions"
    }
}
