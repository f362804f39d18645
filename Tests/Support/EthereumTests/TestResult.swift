/// What came of a test.
package enum Verdict: Hashable, Sendable {
    case passed
    /// What differs.
    case failed(String)
    /// It tests something that isn't part of any fork. The reason is named.
    case uncounted(String)
}

/// A test at one fork.
package struct TestResult: Hashable, Sendable {
    package var name: String
    package var fork: String
    package var verdict: Verdict

    package init(_ name: String, _ fork: String, _ verdict: Verdict) {
        (self.name, self.fork, self.verdict) = (name, fork, verdict)
    }
}
