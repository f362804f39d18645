import Foundation
import StarlingP2P

/// Types that use the corners of `Codable`.
enum CodingSamples {
    struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(_ name: String) { stringValue = name }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    struct Box<Value: Codable & Equatable>: Codable, Equatable { let value: Value }

    struct Wide: Codable, Hashable { let signed: Int128, unsigned: UInt128, optional: Int128? }

    /// Reads its properties in reverse order.
    struct Transfer: Codable, Hashable { let from: String, to: String }

    /// Writes only the properties that it has.
    struct Sparse: Codable, Hashable {
        var low: Int?, high: Int?

        func encode(to encoder: any Encoder) throws {
            var container = encoder.container(keyedBy: CodingKeys.self)
            if let low { try container.encode(low, forKey: .low) }
            if let high { try container.encode(high, forKey: .high) }
        }
    }

    /// Finds its case by trying types, and has dynamic keys.
    enum Untagged: Codable, Hashable {
        case null, flag(Bool), integer(Int), real(Double), text(String), list([Self]), object([String: Self])

        init(from decoder: any Decoder) throws {
            let single = try decoder.singleValueContainer()
            if single.decodeNil() {
                self = .null
            } else if let flag = try? single.decode(Bool.self) {
                self = .flag(flag)
            } else if let integer = try? single.decode(Int.self) {
                self = .integer(integer)
            } else if let real = try? single.decode(Double.self) {
                self = .real(real)
            } else if let text = try? single.decode(String.self) {
                self = .text(text)
            } else if let list = try? single.decode([Self].self) {
                self = .list(list)
            } else {
                let container = try decoder.container(keyedBy: Key.self)
                let pairs = try container.allKeys.map { ($0.stringValue, try container.decode(Self.self, forKey: $0)) }
                self = .object(Dictionary(uniqueKeysWithValues: pairs))
            }
        }

        func encode(to encoder: any Encoder) throws {
            var single = encoder.singleValueContainer()
            switch self {
            case .null: try single.encodeNil()
            case .flag(let flag): try single.encode(flag)
            case .integer(let integer): try single.encode(integer)
            case .real(let real): try single.encode(real)
            case .text(let text): try single.encode(text)
            case .list(let list): try single.encode(list)
            case .object(let object): try object.encode(to: encoder)
            }
        }

        init(depth: Int, _ random: inout NodeRandom) {
            let count = Int(random.next() % 4)
            switch random.next() % (depth > 0 ? 9 : 5) {
            case 0: self = .null
            case 1: self = .flag(count < 2)
            case 2: self = .integer(random.integer())
            case 3: self = .real(Double(count) + 0.1)
            case 4: self = .text(random.text())
            case 5, 6: self = .list((0..<count).map { _ in Self(depth: depth - 1, &random) })
            default:
                let pairs = (0..<count).map { _ in (random.text(), Self(depth: depth - 1, &random)) }
                self = .object(Dictionary(pairs) { first, _ in first })
            }
        }
    }

    /// Uses super coders, shares its encoder, opens one nested container twice, and tells nil from a missing key.
    struct Layered: Codable, Hashable { let base: Transfer, shared: Sparse, numbers: [Int], patch: Int?? }

    /// Encodes and decodes through different overloads and types.
    struct Asymmetric: Codable, Hashable { let bytes: [UInt8], data: Data, table: [String: Int], count: Int16 }

    enum Command: Codable, Hashable { case stop, move(x: Int, y: Int?), say(String) }
}

extension CodingSamples.Transfer {
    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        to = try container.decode(String.self, forKey: .to)
        from = try container.decode(String.self, forKey: .from)
    }
}

extension CodingSamples.Layered {
    private typealias Key = CodingSamples.Key

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: Key.self)
        patch = try container.contains(Key("patch")) ? .some(container.decode(Int?.self, forKey: Key("patch"))) : .none
        numbers = try container.decodeIfPresent([Int].self, forKey: Key("numbers")) ?? []
        shared = try .init(from: decoder)
        base = try .init(from: container.superDecoder())
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: Key.self)
        try base.encode(to: container.superEncoder())
        try shared.encode(to: encoder)
        for number in numbers {
            var list = container.nestedUnkeyedContainer(forKey: Key("numbers"))
            try list.encode(number)
        }
        try container.encodeIfPresent(patch, forKey: Key("patch"))
    }
}

extension CodingSamples.Asymmetric {
    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        bytes = try [UInt8](from: container.superDecoder(forKey: .bytes))
        data = try container.decodeIfPresent(Data.self, forKey: .data) ?? Data()
        table = try [String: Int](from: container.superDecoder(forKey: .table))
        count = Int16(try container.decode(Double.self, forKey: .count))
    }
}

extension NodeRandom {
    fileprivate mutating func integer() -> Int { Int(truncatingIfNeeded: next()) >> (next() % 64) }
    fileprivate mutating func text() -> String { ["", "a", "\u{1}", "7", "super", "héllo 🐦"][Int(next() % 6)] }
    fileprivate mutating func optional() -> Int? { next() % 2 == 0 ? nil : integer() }
}

extension CodingSamples {
    /// Returns a random value of each sample type, and of the standard types.
    static func values(_ random: inout NodeRandom) -> [any Codable & Hashable] {
        let bytes = random.bytes(Int(random.next() % 70))
        let number = random.integer()
        let text = random.text()
        let transfer = Transfer(from: text, to: random.text())
        let sparse = Sparse(low: random.optional(), high: random.optional())
        let patch: Int?? = number % 3 == 0 ? .none : .some(random.optional())
        let numbers = bytes.prefix(bytes.count % 4).map { Int($0) }
        let commands: [Command] = [.stop, .move(x: number, y: random.optional()), .say(text)]
        var values: [any Codable & Hashable] = [bytes, number, text, transfer, sparse]
        values.append(Untagged(depth: 3, &random))
        values.append(Layered(base: transfer, shared: sparse, numbers: numbers, patch: patch))
        values.append(Asymmetric(bytes: bytes, data: Data(bytes), table: [text: number], count: Int16(bytes.count)))
        values.append(commands.shuffled(using: &random))
        values.append(Set(bytes.prefix(5)))
        values.append(Data(bytes))
        values.append([number: text])
        values.append([transfer: sparse])
        values.append(Int128(number) << 60)
        values.append(Wide(signed: Int128(number) << 60, unsigned: UInt128(number.magnitude) << 64, optional: .min))
        values.append(Float(number) / 7)
        values.append(Duration.nanoseconds(number))
        values.append(0..<bytes.count)
        values.append(Date(timeIntervalSinceReferenceDate: Double(number) / 1_024))
        values.append(Decimal(number) / 100)
        values.append(DateComponents(year: bytes.count, second: numbers.first))
        values.append(IndexPath(indexes: numbers))
        values.append([TimeZone(secondsFromGMT: 3_600 * numbers.count)])
        values.append([URL(string: "https://example.com/\(number)?a=b")])
        values.append(UUID(uuid: random.bytes(16).withUnsafeBytes { $0.loadUnaligned(as: uuid_t.self) }))
        return values
    }
}
