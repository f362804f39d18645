import StarlingNAT

extension Forwarding.Method: Field {}

extension ReachOptions: Field {
    func write(to out: FieldWriter) { out.put(punchesHoles).put(relays) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var options = Self()
        (options.punchesHoles, options.relays) = try (fields.take(), fields.take())
        return options
    }
}

extension ReachInput: Field {
    func write(to out: FieldWriter) {
        switch self {
        case .addresses(let addresses, let reachable): out.byte(0).put(addresses).put(reachable)
        case .woke: out.byte(1)
        case .forwarded(let forwarding):
            out.byte(2).put(forwarding.method).put(forwarding.endpoint).put(forwarding.udpPort)
        case .notForwarded(let family, let why): out.byte(3).put(family).put(why)
        }
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        switch try fields.byte() {
        case 0: try .addresses(fields.take(), reachable: fields.take())
        case 1: .woke
        case 2: try .forwarded(Forwarding(fields.take(), endpoint: fields.take(), udpPort: fields.take()))
        case 3: try .notForwarded(fields.take(), fields.take())
        default: throw MalformedField()
        }
    }
}
