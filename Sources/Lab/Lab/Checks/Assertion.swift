package import StarlingFaults
import StarlingSansIO

/// A parsed assertion: a condition and a time limit, such as `height >= 20 && agree && peers >= 3 within 30s`.
package struct Assertion: Hashable, Sendable {
    /// The source text.
    package let text: String
    let condition: Condition
    /// The time after `within` or `for`; 0 without either.
    package private(set) var seconds: Double
    /// Whether it must hold all the time (`for`), and not just once.
    let isLasting: Bool

    private static let maxLength = 1000

    package init(_ text: String, _ roster: Roster) throws(Misstatement) {
        guard text.count <= Self.maxLength else {
            throw Misstatement("an assertion is limited to \(Self.maxLength) characters; split it")
        }
        var parser = Parser(rest: text[...], roster: roster)
        self.text = text
        condition = try parser.alternatives(depth: 0)
        isLasting = parser.skip("for")
        seconds = isLasting || parser.skip("within") ? try parser.seconds() : 0
        guard parser.rest.allSatisfy(\.isWhitespace) else { throw parser.expected("&&, ||, within, for or the end") }
    }

    /// Whether it needs the details of `Survey.Reading`.
    package var needsDetails: Bool { condition.needsDetails }

    /// Returns the assertion with another time limit.
    func within(_ seconds: Double) -> Assertion {
        var copy = self
        copy.seconds = seconds
        return copy
    }

    private struct Parser {
        var rest: Substring
        let roster: Roster

        private static let maxDepth = 16

        mutating func alternatives(depth: Int) throws(Misstatement) -> Condition {
            var alternatives: [Condition] = []
            repeat {
                var parts: [Condition] = []
                repeat { parts.append(try term(depth: depth)) } while skip("&&")
                alternatives.append(.all(parts))
            } while skip("||")
            return .any(alternatives)
        }

        private mutating func term(depth: Int) throws(Misstatement) -> Condition {
            guard depth < Self.maxDepth else { throw Misstatement("parentheses are nested too deeply") }
            if skip("!") { return .not(try term(depth: depth + 1)) }
            if skip("(") {
                let inner = try alternatives(depth: depth + 1)
                guard skip(")") else { throw expected("')'") }
                return inner
            }
            if skip("agree") { return .agree(try nodes()) }
            let quantities = Condition.Quantity.allCases.map(\.rawValue).joined(separator: ", ")
            let quantity = try read("\(quantities) or agree", while: \.isLetter, Condition.Quantity.init)
            let nodes = try nodes()
            let relation = try read(">=, <=, ==, !=, > or <", while: { "<>=!".contains($0) }, Condition.Relation.init)
            return .compare(quantity, of: nodes, relation, try read("a whole number", while: \.isNumber) { Int($0) })
        }

        private mutating func nodes() throws(Misstatement) -> Set<Int>? {
            guard skip("(") else { return nil }
            let names = try read("nodes", while: { $0 != ")" }, \.self)
            guard skip(")") else { throw expected("')'") }
            return try roster.select(names)
        }

        mutating func seconds() throws(Misstatement) -> Double {
            try read("a time such as 30s or 2m", while: { !$0.isWhitespace }, Duration.init(goText:)).inSeconds
        }

        private mutating func read<Value>(
            _ what: String, while belongs: (Character) -> Bool, _ value: (String) -> Value?
        ) throws(Misstatement) -> Value {
            rest = rest.drop(while: \.isWhitespace)
            let word = rest.prefix(while: belongs)
            guard let value = value(String(word)) else { throw expected(what) }
            rest = rest[word.endIndex...]
            return value
        }

        mutating func skip(_ word: String) -> Bool {
            rest = rest.drop(while: \.isWhitespace)
            guard rest.hasPrefix(word) else { return false }
            rest = rest.dropFirst(word.count)
            return true
        }

        func expected(_ what: String) -> Misstatement {
            Misstatement("expected \(what) " + (rest.isEmpty ? "at the end" : "at '\(rest.prefix(20))'"))
        }
    }
}
