import StarlingEthCrypto
import StarlingJSONRPC
import StarlingPrimitives

/// EIP-712 typed structured data.
struct TypedData {
    private struct Member {
        let name: String
        let type: String
    }

    private static let domain = "EIP712Domain"

    private let types: [String: [Member]]
    private let primaryType: String
    private let domain: JSON
    private let message: JSON
    /// The cached hashes of `encodeType`, because an array may have many elements of one type.
    private var typeHashes: [String: Hash32] = [:]
    /// The bytes that may still be encoded. Small input can describe much work, such as many types that each refer to
    /// all others.
    private var remainingBytes: Int = 32 << 20

    init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object with types, primaryType, domain and message")
        var types: [String: [Member]] = [:]
        let listed = try ObjectReader(
            try object.member("types") { (value) throws(ArgumentError) in value },
            "an object with the members of each type")
        for name in listed.names {
            let members: [Member] = try (listed[name] ?? .null).list { (entry) throws(ArgumentError) in
                let member = try ObjectReader(entry, "a member with name and type")
                let text = { (value: JSON) throws(ArgumentError) in try value.text() }
                return Member(name: try member.member("name", text), type: try member.member("type", text))
            }
            // A repeated member's value would be hashed again, at each level of nesting.
            guard Set(members.map(\.name)).count == members.count else {
                throw ArgumentError("type \(name) has two members with the same name")
            }
            types[name] = members
        }
        self.types = types
        primaryType = try object.member("primaryType") { (value) throws(ArgumentError) in try value.text() }
        (domain, message) = (json["domain"] ?? .object([]), json["message"] ?? .object([]))
    }

    /// Returns the hash to sign.
    consuming func hash() throws(ArgumentError) -> Hash32 {
        var bytes: [UInt8] = [0x19, 0x01]
        bytes += try hash(of: domain, as: Self.domain).bytes
        if primaryType != Self.domain { bytes += try hash(of: message, as: primaryType).bytes }
        return Keccak256.hash(bytes)
    }

    /// EIP-712's `hashStruct`.
    private mutating func hash(of value: JSON, as type: String) throws(ArgumentError) -> Hash32 {
        guard let members = types[type] else { throw ArgumentError("unknown type \(type)") }
        var bytes: [UInt8] = try typeHash(of: type).bytes
        let fields: ObjectReader? = try? ObjectReader(value, "an object")
        for member in members {
            try charge(member.name.utf8.count)
            do throws(ArgumentError) {
                bytes += try encoded(fields?[member.name] ?? .null, as: member.type)
            } catch {
                throw ArgumentError("\(type).\(member.name): \(error.description)")
            }
        }
        return Keccak256.hash(bytes)
    }

    private mutating func typeHash(of type: String) throws(ArgumentError) -> Hash32 {
        if let hash = typeHashes[type] { return hash }
        let text: String = description(of: type)
        try charge(text.utf8.count)
        let hash: Hash32 = Keccak256.hash(text.utf8)
        typeHashes[type] = hash
        return hash
    }

    private mutating func charge(_ bytes: Int) throws(ArgumentError) {
        remainingBytes -= bytes
        guard remainingBytes >= 0 else { throw ArgumentError("the encoded types and values exceed 32 MiB") }
    }

    /// EIP-712's `encodeType`: the type, followed by the types that it references, sorted by name.
    private func description(of type: String) -> String {
        var found: Set<String> = []
        var open = [type]
        while let next = open.popLast() {
            guard let members = types[next], found.insert(next).inserted else { continue }
            open += members.map { String($0.type.prefix { $0 != "[" }) }
        }
        found.remove(type)
        return ([type] + found.sorted()).map { name in
            "\(name)(\((types[name] ?? []).map { "\($0.type) \($0.name)" }.joined(separator: ",")))"
        }.joined()
    }

    /// The 32 bytes of a member (`encodeData`).
    private mutating func encoded(_ value: JSON, as type: String) throws(ArgumentError) -> [UInt8] {
        try charge(32 + type.utf8.count)
        if type.hasSuffix("]"), let bracket = type.lastIndex(of: "[") {
            guard case .array(let elements) = value else { throw .wrongKind("an array") }
            let count = type[type.index(after: bracket)...].dropLast()
            guard count.isEmpty || Int(count) == elements.count else { throw .wrongKind("\(count) elements") }
            var bytes: [UInt8] = []
            for element in elements { bytes += try encoded(element, as: String(type[..<bracket])) }
            return Keccak256.hash(bytes).bytes
        }
        if types[type] != nil {
            // A missing struct is encoded as zero, as in MetaMask's `eth_signTypedData_v4`.
            return value == .null ? Hash32.zero.bytes : try hash(of: value, as: type).bytes
        }
        switch type {
        case "string": return Keccak256.hash(try value.text().utf8).bytes
        case "bytes": return Keccak256.hash(try value.bytes()).bytes
        case "bool": return UInt256(try value.flag() ? 1 : 0).bigEndian.bytes
        case "address":
            return UInt256(try value.fixedBytes("common.Address") as Address).bigEndian.bytes
        default: return try encodedNumber(value, as: type)
        }
    }

    private func encodedNumber(_ value: JSON, as type: String) throws(ArgumentError) -> [UInt8] {
        if type.hasPrefix("bytes"), let count = Int(type.dropFirst(5)), (1...32).contains(count) {
            let bytes = try value.bytes()
            guard bytes.count == count else { throw .wrongKind("\(count) bytes") }
            return bytes + [UInt8](repeating: 0, count: 32 - count)
        }
        let isSigned = type.hasPrefix("int")
        let digits = type.dropFirst(isSigned ? 3 : 4)
        let bits = digits.isEmpty ? 256 : Int(digits) ?? 0
        guard isSigned || type.hasPrefix("uint"), bits > 0, bits <= 256, bits.isMultiple(of: 8) else {
            throw ArgumentError("unknown type \(type)")
        }
        var text: Substring
        switch value {
        case .number(let number), .string(let number): text = number[...]
        case .object, .array, .bool, .null: throw .wrongKind("a number")
        }
        let isNegative = isSigned && text.hasPrefix("-")
        if isNegative { text = text.dropFirst() }
        guard let amount = UInt256(String(text)) else { throw .wrongKind("a number") }
        let number = isNegative ? amount.negated : amount
        let fits =
            isSigned
            ? number.isNegative == (isNegative && !amount.isZero) && number.extendingSign(fromBytes: bits / 8) == number
            : bits == 256 || (number >> bits).isZero
        guard fits else { throw .wrongKind("a number of \(bits) bits") }
        return number.bigEndian.bytes
    }
}
