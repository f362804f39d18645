import StarlingDevP2P
import StarlingEthCrypto
import StarlingMessaging
import StarlingPrimitives

/// Typed values. The input is the length of the shape in two bytes, the shape, and the values.
package func fuzzValues(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let shape = input.block()
    for values in RLPMender.variants(Array(input.rest)) {
        let encoded = EncodedValue(values: values, shape: shape)
        try check(encoded, as: [Tagged].self)
        try check(encoded, as: Untagged.self)
    }
}

/// A decoded value is either refused by the encoder, or survives it.
private func check<Value: Codable & Equatable>(_ encoded: EncodedValue, as type: Value.Type) throws(BrokenProperty) {
    let decoded =
        try? encoded.shape.isEmpty ? MessageCoding.decode(type, from: encoded.values) : encoded.decode(as: type)
    guard let value = decoded, let again = try? EncodedValue(value) else { return }
    // NaN isn't equal to itself, so the encodings are compared.
    try require((try? EncodedValue(again.decode(as: type))) == again, "a \(type) changes on its way")
    let stored = try? EncodedValue(MessageCoding.decode(type, from: MessageCoding.encode(value)))
    try require(stored == again, "MessageCoding changes a \(type)")
}

private indirect enum Tagged: Codable, Equatable {
    case numbers(Int8, UInt64?, Float, Set<Double>)
    case tables([String: Int??], [[UInt8]: Bool], Set<UInt8>)
    case ours(Signature, UInt256, Endpoint, Topic)
    case nested(Tagged?)
}

/// Tries each container, so it accepts most shapes.
private enum Untagged: Codable, Equatable {
    case number(Int?), text(String), list([Untagged]), table([String: Untagged])

    init(from decoder: any Decoder) throws {
        if let list = try? [Untagged](from: decoder) {
            self = .list(list)
        } else if let table = try? [String: Untagged](from: decoder) {
            self = .table(table)
        } else if let text = try? String(from: decoder) {
            self = .text(text)
        } else {
            self = .number(try Int?(from: decoder))
        }
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .number(let number): try container.encode(number)
        case .text(let text): try container.encode(text)
        case .list(let list): try container.encode(list)
        case .table(let table): try container.encode(table)
        }
    }
}

extension Seeds {
    @Sendable static func values() -> [[UInt8]] {
        let tagged: [Tagged] = [
            .numbers(-1, 7, 0.5, [1, 2]), .tables(["a": .some(nil), "b": 2], [[1, 200]: true], [0, 9]),
            .ours(Fixed.nodeKey.sign(.zero), .max, Endpoint(ip: .v6(1, 2), port: 3), Topic("a", publishers: [.zero])),
            .nested(.nested(nil)),
        ]
        let untagged = Untagged.list([
            .number(1), .number(2), .number(3), .table(["a": .text("b"), "c": .number(nil)]),
        ])
        let shaped = tagged.compactMap { try? EncodedValue([$0]) } + [try? EncodedValue(untagged)].compactMap { $0 }
        let stored = [try? MessageCoding.encode(tagged), try? MessageCoding.encode(untagged)].compactMap { $0 }
        let data = EncodedValue(values: [0xc4, 0x80, 0x01, 0x81, 0xff], shape: [0x07])
        return (shaped + [data] + stored.map { EncodedValue(values: $0, shape: []) }).map { encoded in
            FuzzOutput.program { $0.put(block: encoded.shape) } + encoded.values
        }
    }
}
