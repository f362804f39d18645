/// A set of validator instances in a trial.
///
/// The validators are named A to H, in address order. Their twins A2 to H2 are second instances with the same keys.
struct Instances: OptionSet, Hashable, Sendable {
    let rawValue: UInt16

    static let maxValidators = 8
    static let all = Instances(rawValue: .max)

    init(rawValue: UInt16) { self.rawValue = rawValue }

    /// A single instance; empty for a validator after H.
    init(validator: Int, isTwin: Bool = false) {
        rawValue = validator < Self.maxValidators ? 1 << UInt16(validator + (isTwin ? Self.maxValidators : 0)) : 0
    }

    /// The first `count` validators, without twins.
    init(first count: Int) { rawValue = (1 << UInt16(min(count, Self.maxValidators))) - 1 }

    var count: Int { rawValue.nonzeroBitCount }

    /// The twins of these validators.
    var twins: Instances { Instances(rawValue: rawValue << UInt16(Self.maxValidators)) }

    /// Each instance as a singleton set.
    var members: [Instances] { (0..<16).map { Instances(rawValue: 1 << $0) }.filter(contains) }

    /// All non-empty proper subsets.
    var parts: [Instances] {
        Array(sequence(first: rawValue) { $0 == 0 ? nil : ($0 - 1) & rawValue }.dropFirst().dropLast().reversed())
            .map(Instances.init)
    }

    /// The validators, without twins.
    var validators: [Int] { (0..<Self.maxValidators).filter { contains(Instances(validator: $0)) } }

    static func name(of validator: Int, isTwin: Bool = false) -> String {
        (validator < 26 ? String(UnicodeScalar(UInt8(0x41 + validator))) : "V\(validator + 1)") + (isTwin ? "2" : "")
    }

    /// The names in the column order of a `SequenceChart`: each twin follows its validator.
    var names: [String] {
        (0..<Self.maxValidators).flatMap { validator in
            [false, true].filter { contains(Instances(validator: validator, isTwin: $0)) }
                .map { Self.name(of: validator, isTwin: $0) }
        }
    }

    /// The names as a phrase, such as "A, A2 and C".
    var words: String {
        let names = names
        guard let last = names.last else { return "nobody" }
        return names.count == 1 ? last : names.dropLast().joined(separator: ", ") + " and " + last
    }
}

extension Instances: LosslessStringConvertible {
    var description: String { self == .all ? "all" : isEmpty ? "none" : names.joined(separator: ",") }

    init?(_ text: String) {
        self = text == "all" ? .all : []
        guard text != "all", text != "none" else { return }
        for name in text.split(separator: ",") {
            guard let member = Self.all.members.first(where: { $0.names == [String(name)] }) else { return nil }
            formUnion(member)
        }
    }
}
