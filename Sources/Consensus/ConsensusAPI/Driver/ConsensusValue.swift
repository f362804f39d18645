public import StarlingPrimitives

/// A JSON value: an argument or the result of a `ConsensusCall`.
public indirect enum ConsensusValue: Hashable, Sendable {
    case null
    case bool(Bool)
    /// A JSON number. Ethereum's JSON-RPC encodes most numbers as strings; see `quantity`.
    case number(Double)
    case string(String)
    case list([ConsensusValue])
    /// The members in order.
    case object([Member])

    /// A member of an object.
    public struct Member: Hashable, Sendable {
        /// The name.
        public let name: String
        /// The value.
        public let value: ConsensusValue

        public init(_ name: String, _ value: ConsensusValue) {
            self.name = name
            self.value = value
        }
    }

    /// A JSON-RPC quantity: `0x` and hexadecimal digits.
    public static func quantity(_ value: UInt64) -> ConsensusValue { .string("0x" + String(value, radix: 16)) }

    /// A hash or an address: `0x` and two hexadecimal digits for each byte.
    public static func data(_ value: some FixedBytes) -> ConsensusValue { .string(value.description) }
}

extension ConsensusValue: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, ConsensusValue)...) {
        self = .object(elements.map { Member($0.0, $0.1) })
    }
}

// Argument parsing for RPC handlers. The index is the parameter's position.
extension ConsensusCall {
    /// Parses an argument as an address.
    public func address(_ index: Int) throws(ConsensusCallError) -> Address {
        guard case .string(let text) = arguments[index], let address = Address(hex: text) else {
            throw .argument(index, "an address: 0x and 40 hexadecimal digits")
        }
        return address
    }

    /// Parses an argument as a Boolean.
    public func flag(_ index: Int) throws(ConsensusCallError) -> Bool {
        guard case .bool(let flag) = arguments[index] else { throw .argument(index, "true or false") }
        return flag
    }

    /// Parses an argument as a hash.
    public func hash(_ index: Int) throws(ConsensusCallError) -> Hash32 {
        guard case .string(let text) = arguments[index], let hash = Hash32(hex: text) else {
            throw .argument(index, "a hash: 0x and 64 hexadecimal digits")
        }
        return hash
    }

    /// Parses an argument as a block number or tag. An omitted argument means the head.
    public func blockNumber(_ index: Int, head: UInt64) throws(ConsensusCallError) -> UInt64 {
        switch arguments[index] {
        case .null: return head
        case .string("latest"), .string("pending"), .string("safe"), .string("finalized"): return head
        case .string("earliest"): return 0
        case .string(let text) where text.hasPrefix("0x"):
            if let number = UInt64(text.dropFirst(2), radix: 16) { return number }
        default: break
        }
        throw .argument(index, "a block: a hexadecimal number with 0x, latest or earliest")
    }
}
