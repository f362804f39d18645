public import Primitives

/// An argument or a result of a `ConsensusCall`: a value of JSON.
public indirect enum ConsensusValue: Hashable, Sendable {
    case null
    case bool(Bool)
    /// A number of JSON. Most numbers of Ethereum's JSON-RPC are strings, `quantity`.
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

    /// A number of Ethereum's JSON-RPC: `0x` and hexadecimal digits.
    public static func quantity(_ value: UInt64) -> ConsensusValue { .string("0x" + String(value, radix: 16)) }

    /// A hash or an address: `0x` and two hexadecimal digits for each byte.
    public static func data(_ value: some FixedBytes) -> ConsensusValue { .string(value.description) }
}

extension ConsensusValue: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral elements: (String, ConsensusValue)...) {
        self = .object(elements.map { Member($0.0, $0.1) })
    }
}

// For drivers that answer calls. The index is that of the parameter in the method.
extension ConsensusCall {
    /// The address in an argument.
    public func address(_ index: Int) throws(ConsensusCallError) -> Address {
        guard case .string(let text) = arguments[index], let address = Address(hex: text) else {
            throw .argument(index, "an address: 0x and 40 hexadecimal digits")
        }
        return address
    }

    /// The flag in an argument.
    public func flag(_ index: Int) throws(ConsensusCallError) -> Bool {
        guard case .bool(let flag) = arguments[index] else { throw .argument(index, "true or false") }
        return flag
    }

    /// The hash in an argument.
    public func hash(_ index: Int) throws(ConsensusCallError) -> Hash32 {
        guard case .string(let text) = arguments[index], let hash = Hash32(hex: text) else {
            throw .argument(index, "a hash: 0x and 64 hexadecimal digits")
        }
        return hash
    }

    /// The number of a block in an argument: a number or a tag. The head is meant if it was left out.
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
