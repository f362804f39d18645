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
    /// The file and line followed by a colon; empty if the check isn't from a file.
    var placePrefix: String { place.map { $0 + ": " } ?? "" }

    package var title: String { placePrefix + name }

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
