import StarlingFaults
import StarlingJSONText

/// A value of a scenario with its position, for error messages.
struct ScenarioField {
    let place: String
    let value: JSON

    private var double: Double? { if case .number(let text) = value { Double(text) } else { nil } }

    /// The value as reports show it.
    var text: String {
        func text(of value: JSON) -> String { ScenarioField(place: place, value: value).text }
        switch value {
        case .array(let list): return "[" + list.map(text).joined(separator: ", ") + "]"
        case .object(let members): return members.map { "\($0.name) \(text(of: $0.value))" }.joined(separator: ", ")
        default: return double.map(Self.short) ?? value.string ?? String(decoding: value.encoded, as: UTF8.self)
        }
    }

    func error(_ what: String) -> ScenarioError { ScenarioError("\(place) \(what)") }

    func number(_ range: ClosedRange<Double>) throws(ScenarioError) -> Double {
        guard let number = double, range.contains(number) else {
            throw error("must be a number from \(Self.short(range.lowerBound)) to \(Self.short(range.upperBound))")
        }
        return number
    }

    func whole(_ range: ClosedRange<Int>) throws(ScenarioError) -> Int {
        guard let number = double, let whole = Int(exactly: number), range.contains(whole) else {
            throw error("must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return whole
    }

    func bool() throws(ScenarioError) -> Bool {
        guard case .bool(let bool) = value else { throw error("must be true or false") }
        return bool
    }

    func string() throws(ScenarioError) -> String {
        guard case .string(let string) = value else { throw error("must be a string") }
        return string
    }

    func choice<Choice: RawRepresentable & CaseIterable>(
        _ type: Choice.Type
    ) throws(ScenarioError) -> Choice where Choice.RawValue == String {
        guard case .string(let string) = value, let choice = Choice(rawValue: string) else {
            throw error("must be one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return choice
    }

    func list() throws(ScenarioError) -> [ScenarioField] {
        guard case .array(let list) = value else { throw error("must be a list") }
        return list.enumerated().map { ScenarioField(place: "\(place)[\($0)]", value: $1) }
    }

    /// The members of an object. A key that isn't in `known` is an error.
    func members(_ known: [String]) throws(ScenarioError) -> [String: ScenarioField] {
        guard case .object(let members) = value else { throw error("must be an object") }
        for key in members.map(\.name).sorted() where !known.contains(key) {
            throw error("has an unknown key '\(key)'; valid keys are \(known.joined(separator: ", "))")
        }
        let prefix = place.hasSuffix(":") ? place + " " : place + "."
        return Dictionary(
            uniqueKeysWithValues: members.map { ($0.name, ScenarioField(place: prefix + $0.name, value: $0.value)) })
    }

    /// Returns a node selection in the syntax of `Roster`. The value may be a string, a number, or a list of these.
    func nodes() throws(ScenarioError) -> String {
        if let double { return Self.short(double) }
        guard case .array = value else { return try string() }
        return try list().map { field throws(ScenarioError) in try field.nodes() }.joined(separator: ",")
    }

    /// Returns the nodes that the value selects, of which there is at least one.
    func selection(_ roster: Roster) throws(ScenarioError) -> Set<Int> {
        let text = try nodes()
        let selected = try checking { () throws(Misstatement) in try roster.select(text) }
        guard !selected.isEmpty else { throw error("selects no node") }
        return selected
    }

    /// Calls `body`, and adds this value's position to any error.
    func checking<Value>(_ body: () throws(Misstatement) -> Value) throws(ScenarioError) -> Value {
        do { return try body() } catch { throw self.error("is invalid: \(error)") }
    }

    private static func short(_ number: Double) -> String {
        Int(exactly: number).map { "\($0)" } ?? "\(number)"
    }
}

extension [String: ScenarioField] {
    func number(_ key: String, _ range: ClosedRange<Double>, _ absent: Double) throws(ScenarioError) -> Double {
        try self[key]?.number(range) ?? absent
    }

    func whole(_ key: String, _ range: ClosedRange<Int>, _ absent: Int) throws(ScenarioError) -> Int {
        try self[key]?.whole(range) ?? absent
    }

    func bool(_ key: String) throws(ScenarioError) -> Bool { try self[key]?.bool() ?? false }
}
