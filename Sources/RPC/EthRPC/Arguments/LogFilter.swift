import StarlingBlocks
package import StarlingJSONRPC
package import StarlingPrimitives
import StarlingStorage

/// The filter object of `eth_getLogs`. The error messages are go-ethereum's.
package struct LogFilter: Sendable {
    /// The blocks to search.
    package enum Blocks: Sendable {
        case one(Hash32)
        /// Both ends included.
        case range(from: BlockSelector, to: BlockSelector)
    }

    static let maxTopics = 4
    /// The maximum number of addresses, and of alternatives for each topic.
    private static let maxChoices = 1_000

    package let blocks: Blocks
    /// Logs of any of these contracts match; of any contract if it is empty.
    private let addresses: Set<Address>
    /// For each position the topics that match; empty for any topic.
    private let topics: [Set<Hash32>]
    let query: LogQuery

    init(_ json: JSON) throws(ArgumentError) {
        guard case .object = json else { throw .wrongKind("a filter object") }
        func member(_ name: String) -> JSON? {
            // Not a conditional expression: there, `nil` would be the JSON literal for null.
            guard let value = json[name], value != .null else { return .none }
            return value
        }
        if let hash = member("blockHash") {
            guard member("fromBlock") == nil, member("toBlock") == nil else {
                throw ArgumentError("cannot specify both BlockHash and FromBlock/ToBlock, choose one or the other")
            }
            blocks = .one(try hash.fixedBytes("common.Hash"))
        } else {
            let from = try member("fromBlock").map { (value) throws(ArgumentError) in try BlockSelector(number: value) }
            let to = try member("toBlock").map { (value) throws(ArgumentError) in try BlockSelector(number: value) }
            blocks = .range(from: from ?? .latest, to: to ?? .latest)
        }
        addresses = Set(try Self.choices(member("address") ?? .array([]), "common.Address") ?? [])
        guard case .array(let positions) = member("topics") ?? .array([]) else {
            throw ArgumentError("invalid topic(s)")
        }
        guard positions.count <= Self.maxTopics else { throw ArgumentError("exceed max topics") }
        var topics: [Set<Hash32>] = []
        for position in positions { topics.append(Set(try Self.choices(position, "common.Hash") ?? [])) }
        self.topics = topics
        query = LogQuery(addresses: addresses, topics: topics)
    }

    /// One value, or an array of values; nil if one of them is null, which matches everything.
    private static func choices<Value: FixedBytes>(_ json: JSON, _ name: String) throws(ArgumentError) -> [Value]? {
        guard case .array(let values) = json else { return json == .null ? nil : [try json.fixedBytes(name)] }
        guard values.count <= maxChoices else {
            throw ArgumentError("exceed max addresses or topics per search position")
        }
        var choices: [Value] = []
        for value in values {
            guard value != .null else { return nil }
            choices.append(try value.fixedBytes(name))
        }
        return choices
    }

    func matches(_ log: Log) -> Bool {
        (addresses.isEmpty || addresses.contains(log.address)) && topics.count <= log.topics.count
            && zip(topics, log.topics).allSatisfy { $0.isEmpty || $0.contains($1) }
    }
}
