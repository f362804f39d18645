import StarlingAdmission
import StarlingDevP2P
import StarlingEthNode
import StarlingNodeRecord
import StarlingPrimitives

// Only the built-in policy and stake source can be recorded, which are all that `starling node` uses.

extension AdmissionRules: Field {
    func write(to out: FieldWriter) {
        out.put(networks?.map(\.description)).put(allowlist?.entries.map(\.description))
        out.put(founders.sorted()).put(sponsorSlots).put(stakePerSlot)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var rules = AdmissionRules()
        rules.networks = try fields.take([String]?.self)?.map { text throws(MalformedField) in
            try required(AddressRange(text))
        }
        let entries: [EnodeURL]? = try fields.take([String]?.self)?.map { text throws(MalformedField) in
            try required(try? EnodeURL(text))
        }
        (rules.allowlist, rules.founders) = (entries.map(Allowlist.init), Set(try fields.take([Address].self)))
        (rules.sponsorSlots, rules.stakePerSlot) = try (fields.take(), fields.take(UInt256?.self))
        return rules
    }
}

extension AdmissionOptions: Field {
    func write(to out: FieldWriter) {
        out.put(policy as? AdmissionRules).put(network).optionalBytes(credential?.encoded).put(stakes != nil)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var options = try Self(
            policy: required(fields.take(AdmissionRules?.self)), network: fields.take())
        if let encoded = try fields.optionalBytes() {
            options.credential = try required(try? Credential(encoded: encoded))
        }
        if try fields.take(Bool.self) { options.stakes = FinalBalances.read }
        return options
    }
}

extension AdmissionGate.Command: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .setPolicy(let policy): out.byte(0).put(policy as? AdmissionRules)
        case .revoke(let revocation, _): out.byte(1).bytes(revocation.encoded)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .setPolicy(required(fields.take(AdmissionRules?.self)))
        case 1: try .revoke(required(try? Revocation(encoded: fields.bytes())), ReplyTo { _ in })
        default: throw MalformedField()
        }
    }
}
