import StarlingPrimitives

/// Formats verdicts as JUnit XML, for continuous integration servers.
package enum JUnit {
    package static func text(_ verdicts: [Report.Verdict], suite: String, seconds: Double) -> String {
        let cases = verdicts.map { verdict in
            let found = escaped(verdict.found)
            let body =
                switch verdict.outcome {
                case .holds: "<system-out>\(found)</system-out>"
                case .fails: "<failure message=\"\(found)\"/>"
                case .inconclusive: "<skipped message=\"\(found)\"/>"
                }
            let name: String = escaped(verdict.placePrefix + verdict.name)
            return "    <testcase classname=\"\(escaped(suite))\" name=\"\(name)\">\(body)</testcase>\n"
        }
        return """
            <?xml version="1.0" encoding="UTF-8"?>
            <testsuites>
              <testsuite name="\(escaped(suite))" tests="\(verdicts.count)" \
            failures="\(verdicts.count { $0.outcome == .fails })" errors="0" \
            skipped="\(verdicts.count { $0.outcome == .inconclusive })" time="\((seconds * 1000).rounded() / 1000)">
            \(cases.joined())  </testsuite>
            </testsuites>

            """
    }

    private static func escaped(_ text: String) -> String {
        text.visible.unicodeScalars.map { "<>&\"".unicodeScalars.contains($0) ? "&#\($0.value);" : String($0) }.joined()
    }
}
