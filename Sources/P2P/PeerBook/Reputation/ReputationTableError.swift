/// An error in a reputation table file.
package struct ReputationTableError: Error, Hashable, Sendable {
    /// What is wrong with a line, or with the table.
    package enum Problem: Hashable, Sendable {
        /// The first word is none of `offence`, `merit` and `setting`.
        case unknownKeyword(String)
        /// No offence, merit or setting has this name.
        case unknownName(String, known: [String])
        /// The number of words is wrong.
        case malformed(expected: String)
        /// The word isn't a number in the allowed range.
        case notANumber(String, allowed: ClosedRange<Int>)
        /// The third word of an offence is neither `fact` nor `judgement`.
        case unknownBasis(String)
        /// An earlier line has the same name.
        case repeated(String)
        /// The first setting must be smaller than the second, or at most equal.
        case outOfOrder(ReputationSetting, ReputationSetting, mayBeEqual: Bool)
    }

    /// The line number, starting at 1; nil if settings on several lines contradict each other.
    package let line: Int?
    /// What is wrong.
    package let problem: Problem
}

extension ReputationTableError: CustomStringConvertible {
    /// One line for the operator.
    package var description: String {
        let text =
            switch problem {
            case .unknownKeyword(let word): "unknown keyword '\(word)'; expected offence, merit or setting"
            case .unknownName(let name, let known):
                "unknown name '\(name)'; valid names: " + known.joined(separator: ", ")
            case .malformed(let expected): "expected: \(expected)"
            case .notANumber(let word, let allowed):
                "'\(word)' is not a number from \(allowed.lowerBound) to \(allowed.upperBound)"
            case .unknownBasis(let word): "'\(word)' is neither fact nor judgement"
            case .repeated(let name): "\(name) is set twice"
            case .outOfOrder(let low, let high, let mayBeEqual):
                "\(low.rawValue) must be \(mayBeEqual ? "at most" : "below") \(high.rawValue)"
            }
        return line.map { "line \($0): \(text)" } ?? text
    }
}
