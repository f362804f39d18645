import StarlingBlocks
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

/// A subscription type with its parameters. The names are go-ethereum's.
enum Subject: Hashable, Sendable {
    case newHeads
    /// Logs that match a filter, which is kept as the client's JSON.
    case logs(JSON)
    /// New pool transactions: full objects if `isFull`, and otherwise hashes.
    case newPendingTransactions(isFull: Bool)
    /// The receipts of the given transactions in new blocks, or all receipts if the set is empty.
    case transactionReceipts(of: Set<Hash32>)
    case syncing

    /// The maximum number of hashes in a receipts filter, as in go-ethereum.
    private static let maxHashes = 200

    /// A source of notifications. `Subscriptions` keeps one position per feed, which all of its subscribers share.
    enum Feed: CaseIterable {
        case heads, logs, transactions, sync
    }

    var feed: Feed {
        switch self {
        case .newHeads: .heads
        // Both wait for receipts, which may come from peers after the block.
        case .logs, .transactionReceipts: .logs
        case .newPendingTransactions: .transactions
        case .syncing: .sync
        }
    }

    /// Reads the parameters of eth_subscribe.
    init(_ arguments: RPCArguments) throws(RPCError) {
        switch try arguments.text(0) {
        case "newHeads": self = .newHeads
        case "logs": self = .logs(arguments[1] ?? .object([]))
        case "newPendingTransactions": self = .newPendingTransactions(isFull: try arguments.flag(1))
        case "transactionReceipts": self = .transactionReceipts(of: try Self.hashes(arguments))
        case "syncing": self = .syncing
        case let name: throw RPCError(code: -32601, message: "no \"\(name)\" subscription in eth namespace")
        }
    }

    private static func hashes(_ arguments: RPCArguments) throws(RPCError) -> Set<Hash32> {
        let hashes = try arguments.optional(1) { (value) throws(ArgumentError) in
            let filter = try ObjectReader(value, "a filter")
            try filter.allow(["transactionHashes"])
            return try filter.optional("transactionHashes") { (value) throws(ArgumentError) in try value.hashes() }
        }
        guard let hashes = hashes ?? nil, !hashes.isEmpty else { return [] }
        guard hashes.count <= maxHashes else {
            throw .invalidParameters("at most \(maxHashes) transaction hashes, not \(hashes.count)")
        }
        return Set(hashes)
    }

    /// Whether it has a filter, which takes memory.
    var isFiltered: Bool {
        switch self {
        case .logs, .transactionReceipts: true
        case .newHeads, .newPendingTransactions, .syncing: false
        }
    }

    /// The filter of new logs; nil for other subjects.
    ///
    /// - Parameter index: the filter's position among the arguments, for the error message.
    func filter(argument index: Int) throws(RPCError) -> LogFilter? {
        guard case .logs(let json) = self else { return nil }
        do throws(ArgumentError) {
            return try LogFilter(ofNewLogs: json)
        } catch {
            throw .invalidArgument(index, error.description)
        }
    }
}

extension LogFilter {
    /// Parses the filter of a subscription or a polled filter.
    init(ofNewLogs json: JSON) throws(ArgumentError) {
        try self.init(json)
        guard case .range(let from, let to) = blocks else { return }
        if case .pending = from { throw ArgumentError("pending logs are not supported") }
        if case .pending = to { throw ArgumentError("pending logs are not supported") }
        if case .number(let first) = from, case .number(let last) = to, last < first {
            throw ArgumentError("invalid block range params")
        }
    }

    /// Whether a block may have matching logs, judging by its number and its bloom filter.
    func concerns(_ header: Header) -> Bool {
        if case .range(.number(let first), _) = blocks, header.number < first { return false }
        if case .range(_, .number(let last)) = blocks, header.number > last { return false }
        return query.matches(header.logsBloom)
    }
}
