extension Report.Verdict {
    package static func safe(_ name: String, _ holds: Bool, _ found: String, _ limit: String) -> Self {
        Self(name: name, kind: .safety, outcome: holds ? .holds : .fails, found: found, limit: limit)
    }

    /// Turns a passing verdict into an inconclusive one if `count`, the number of observations, is 0.
    package func needing(_ count: Int, _ subject: String) -> Self {
        guard holds, count == 0 else { return self }
        var verdict = self
        verdict.outcome = .inconclusive
        verdict.found = "no \(subject) to check"
        return verdict
    }

    static func notRun(_ name: String, because reason: String, place: String? = nil) -> Self {
        Self(name: name, kind: .liveness, outcome: .inconclusive, found: "not run: " + reason, limit: "", place: place)
    }

    /// Marks the verdict as the one on these keys of `limits`. A key without a verdict is reported as not run.
    package func enforcing(_ keys: String...) -> Self {
        var verdict = self
        verdict.limitKeys = keys.map { "limits." + $0 }
        return verdict
    }

    package static func noFailure(_ failures: [String]) -> Self {
        safe("no node has failed", failures.isEmpty, failures.first ?? "none", "none")
    }
}

extension Report.Verdict {
    /// Display texts by check name. Programs match the names in JSON and JUnit reports, so those never change.
    private static let labels: [String: String] = [
        "blocks spread fast": "blocks propagate in time",
        "newcomers have the state of the head": "late joiners sync the head state",
        "no hearsay replaces an address where a node was reached": "no unverified peer address replaces a verified one",
        "no honest node ends a session with an honest one for an offence":
            "no honest node disconnects another for an offence",
        "no honest node is charged with a fact by an honest one":
            "no honest node penalizes another for a protocol violation",
        "nodes start again from their disks": "nodes restart from their databases",
        "nothing acknowledged is lost": "no acknowledged transaction is lost",
        "the state of every node is whole": "every node's state is intact",
        "users' transactions get into blocks": "honest transactions are mined",
    ]

    /// The display text of the check.
    package var label: String { Self.label(for: name) }

    package static func label(for name: String) -> String { labels[name] ?? name }

    /// The file and line followed by a colon; empty if the check isn't from a file.
    var placePrefix: String { place.map { $0 + ": " } ?? "" }

    package var title: String { placePrefix + label }

    /// The check, its measured value and its limit.
    package var text: String { "\(title): \(found)" + (limit.isEmpty ? "" : " (limit \(limit))") }

    /// `text` with the outcome, and with the key of a limit that is exceeded.
    package var line: String {
        "\(outcome.mark) \(text)" + (outcome == .fails ? limitKeys.first.map { ", see \($0)" } ?? "" : "")
    }
}

extension Report.Verdict.Outcome {
    fileprivate var mark: String {
        switch self {
        case .holds: "ok  "
        case .fails: "FAIL"
        case .inconclusive: "inconclusive"
        }
    }
}

extension [Report.Verdict] {
    /// See `Report.exitCode`.
    package var exitCode: Int32 {
        let failed = filter { $0.outcome == .fails }
        if failed.contains(where: { $0.place != nil }) { return 1 }
        if !failed.isEmpty { return failed.contains { $0.kind == .safety } ? 3 : 4 }
        return contains { $0.outcome == .inconclusive } ? 5 : 0
    }

    /// The overall result in a few words.
    package var summary: String {
        switch exitCode {
        case 0: "all checks pass"
        case 1: "assertion failed: " + filter { $0.outcome == .fails }.compactMap(\.place).joined(separator: ", ")
        case 3: "safety violated"
        case 4: "liveness violated"
        default: "inconclusive"
        }
    }
}
