import StarlingJSONRPC
import StarlingPrimitives

/// The parameter of `trace_filter`.
struct TraceFilter: Sendable {
    let first: BlockSelector
    let last: BlockSelector
    /// The number of matches to skip.
    let after: UInt64
    /// The maximum number of traces to return.
    let count: UInt64
    private let senders: Set<Address>
    private let recipients: Set<Address>
    /// Whether a match in one of the two lists is enough.
    private let isUnion: Bool

    init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "a filter object")
        try object.allow(["fromBlock", "toBlock", "fromAddress", "toAddress", "after", "count", "mode"])
        let number = { (value: JSON) throws(ArgumentError) in try value.looseQuantity() }
        first = try object.optional("fromBlock", BlockSelector.init(traced:)) ?? .earliest
        last = try object.optional("toBlock", BlockSelector.init(traced:)) ?? .latest
        after = try object.optional("after", number) ?? 0
        count = try object.optional("count", number) ?? .max
        senders = Set(try object.optional("fromAddress", Self.addresses) ?? [])
        recipients = Set(try object.optional("toAddress", Self.addresses) ?? [])
        let mode = try object.optional("mode") { (value) throws(ArgumentError) in try value.text() } ?? "intersection"
        guard mode == "union" || mode == "intersection" else { throw ArgumentError("mode: use union or intersection") }
        isUnion = mode == "union" && !senders.isEmpty && !recipients.isEmpty
    }

    private static func addresses(_ list: JSON) throws(ArgumentError) -> [Address] {
        try list.list { (value) throws(ArgumentError) in try value.fixedBytes("common.Address") }
    }

    /// Whether a trace passes the address filters. A reward has no sender, and a failed creation has no recipient.
    func matches(from sender: Address?, to recipient: Address?) -> Bool {
        let hasSender = senders.isEmpty || sender.map(senders.contains) ?? false
        let hasRecipient = recipients.isEmpty || recipient.map(recipients.contains) ?? false
        return isUnion ? hasSender || hasRecipient : hasSender && hasRecipient
    }
}

/// A filter's pagination across transactions and blocks.
final class TraceSelection {
    private let filter: TraceFilter
    private var skipped: UInt64 = 0
    private var admitted: UInt64 = 0

    init(_ filter: TraceFilter) { self.filter = filter }

    var isFull: Bool { admitted == filter.count }

    /// Counts the next trace, and returns whether it belongs in the result.
    func admits(from sender: Address?, to recipient: Address?) -> Bool {
        guard !isFull, filter.matches(from: sender, to: recipient) else { return false }
        guard skipped == filter.after else {
            skipped += 1
            return false
        }
        admitted += 1
        return true
    }
}

extension BlockSelector {
    /// Also accepts a JSON number, which eth-ape sends to the `trace` methods.
    init(traced value: JSON) throws(ArgumentError) {
        if case .number = value {
            try self.init(number: .quantity(try value.looseQuantity()))
        } else {
            try self.init(value)
        }
    }
}
