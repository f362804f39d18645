import StarlingConsensusAPI
import StarlingEthCrypto
import StarlingPrimitives

/// The members of a plugin's request, which are consumed one by one. A null member counts as absent.
struct RequestFields {
    /// The expected type of a member, with its parser.
    struct Form<Value> {
        /// The description of the type in error messages.
        let words: String
        let read: (ConsensusValue) -> Value?
    }

    private(set) var request = "a request"
    private var members: [ConsensusValue.Member]

    init(_ value: ConsensusValue) throws(ProgramFault) {
        guard case .object(let members) = value else { throw ProgramFault("a request must be an object") }
        self.members = members
        request = try required("request", .name)
    }

    private mutating func take(_ name: String) -> ConsensusValue {
        members.firstIndex { $0.name == name }.map { members.remove(at: $0).value } ?? .null
    }

    private func fault(_ name: String, _ words: String) -> ProgramFault {
        ProgramFault("\(request): '\(name)' must be \(words)")
    }

    mutating func optional<Value>(_ name: String, _ form: Form<Value>) throws(ProgramFault) -> Value? {
        let value = take(name)
        guard value != .null else { return nil }
        guard let read = form.read(value) else { throw fault(name, form.words) }
        return read
    }

    mutating func required<Value>(_ name: String, _ form: Form<Value>) throws(ProgramFault) -> Value {
        guard let value = try optional(name, form) else { throw fault(name, form.words) }
        return value
    }

    /// Empty if the member is absent.
    mutating func list<Value>(_ name: String, _ form: Form<Value>, limit: Int = 2048) throws(ProgramFault) -> [Value] {
        let list = Form<[Value]>(words: "a list of at most \(limit), each \(form.words)") { value in
            guard case .list(let elements) = value, elements.count <= limit else { return nil }
            let values = elements.compactMap(form.read)
            return values.count == elements.count ? values : nil
        }
        return try optional(name, list) ?? []
    }

    /// Returns a member of any type as JSON text; empty for null.
    mutating func json(_ name: String, limit: Int) throws(ProgramFault) -> [UInt8] {
        let value = take(name)
        let text = value == .null ? [] : ProgramJSON.text(value)
        guard text.count <= limit else { throw fault(name, "at most \(limit) bytes of JSON") }
        return text
    }

    /// Throws if a member is left, so that a misspelled name isn't ignored.
    func expectEnd() throws(ProgramFault) {
        if let member = members.first { throw ProgramFault("\(request) has no member '\(member.name.prefix(64))'") }
    }
}

extension RequestFields.Form {
    fileprivate init(text words: String, _ read: @escaping (String) -> Value?) {
        self.init(words: words) { if case .string(let text) = $0 { read(text) } else { nil } }
    }
}

extension RequestFields.Form where Value == String {
    static var text: Self { Self(text: "a string") { $0 } }
    static var name: Self {
        Self(text: "a string of at most \(ProgramStatement.maxKindBytes) bytes") {
            $0.utf8.count <= ProgramStatement.maxKindBytes ? $0 : nil
        }
    }
}

extension RequestFields.Form where Value == UInt64 {
    static var integer: Self {
        Self(words: "a non-negative integer") {
            if case .number(let number) = $0 { UInt64(exactly: number) } else { nil }
        }
    }
}

extension RequestFields.Form where Value == FaultBound {
    static var faultBound: Self {
        Self(words: "an integer from 2 to 7") { value in
            RequestFields.Form.integer.read(value).flatMap {
                FaultBound.divisors.contains($0) ? FaultBound(divisor: $0) : nil
            }
        }
    }
}

extension RequestFields.Form where Value == Bool {
    static var flag: Self { Self(words: "true or false") { if case .bool(let flag) = $0 { flag } else { nil } } }
}

extension RequestFields.Form where Value == Hash32 {
    static var hash: Self { Self(text: "a block hash") { Hash32(hex: $0) } }
}

extension RequestFields.Form where Value == Signature {
    static var seal: Self { Self(text: "the 'seal' of a message") { [UInt8](hex: $0).flatMap { Signature($0) } } }
}

extension RequestFields.Form where Value == [UInt8] {
    static var bytes: Self { Self(text: "the 'signed' of a message") { [UInt8](hex: $0) } }
}

extension RequestFields.Form where Value == [Hash32: UInt64] {
    static var votes: Self {
        let limit = 2048
        return Self(words: "an object with a weight for each of at most \(limit) hashes") { value in
            guard case .object(let members) = value, members.count <= limit else { return nil }
            var votes: Value = [:]
            for member in members {
                guard let hash = Hash32(hex: member.name), let weight = RequestFields.Form.integer.read(member.value)
                else {
                    return nil
                }
                votes[hash] = weight
            }
            return votes
        }
    }
}

extension RequestFields.Form where Value == Address {
    static var account: Self { Self(text: "an address") { Address(hex: $0) } }
}

extension RequestFields.Form where Value == [[UInt8]] {
    static var transactions: Self {
        Self(words: "a list of transaction hashes or signed transactions, in hexadecimal") { value in
            guard case .list(let elements) = value else { return nil }
            let items = elements.compactMap(RequestFields.Form.bytes.read)
            return items.count == elements.count ? items : nil
        }
    }
}

extension RequestFields.Form where Value == ValidatorWeight {
    static var vote: Self {
        Self(words: "an object with an 'account', and a 'weight' of at most 2^40") { value in
            guard case .object(let members) = value, members.count == 2,
                let account = members.first(where: { $0.name == "account" }).flatMap({
                    RequestFields.Form.account.read($0.value)
                }),
                let weight = members.first(where: { $0.name == "weight" }).flatMap({
                    RequestFields.Form.integer.read($0.value)
                }),
                weight <= ProgramContent.maxWeight
            else { return nil }
            return ValidatorWeight(account: account, weight: weight)
        }
    }
}
