import StarlingPrimitives
import StarlingRLP

/// Decodes an access list, validating each item as it is read, so that an invalid list is rejected before it uses
/// memory.
struct AccessListDecoder {
    /// EIP-7928 (`ITEM_COST`).
    static let gasPerItem: UInt64 = 2_000
    /// The maximum code size from Amsterdam on (go-ethereum's `MaxCodeSizeAmsterdam`).
    private static let maxCodeSize = 65_536

    /// The highest valid index: that of the changes after the last transaction.
    private let lastIndex: UInt64
    /// The number of further addresses and slots that the gas limit allows.
    private var itemsLeft: UInt64
    /// The violated rule, if decoding failed because of one; nil for malformed RLP.
    private(set) var brokenRule: AccessListRule?
    /// Set it to an empty array to collect all accounts and slots, whether read or written.
    var accessed: [(address: Address, slots: [Hash32])]?

    init(gasLimit: UInt64, transactionCount: Int?) {
        itemsLeft = gasLimit / Self.gasPerItem
        lastIndex = transactionCount.map { UInt64($0) + 1 } ?? .max
    }

    mutating func changes(_ rlp: [UInt8]) throws(RLPError) -> [AccountChange] {
        var reader = RLPReader(rlp)
        var accounts = try reader.readList()
        try reader.expectEnd()
        var changes: [AccountChange] = []
        var last: Address?
        while !accounts.isAtEnd {
            var fields = try accounts.readList()
            var change = AccountChange(try fields.read())
            try check(last.map { $0 < change.address } ?? true, .addressOrder)
            last = change.address
            try countItem()
            let written = try readWrites(fields.readList(), into: &change)
            accessed?.append((change.address, written.map(\.bigEndian)))
            try checkReads(fields.readList(), written: written)
            change.balance = try lastValue(fields.readList()) { (item) throws(RLPError) in try item.read() }
            change.nonce = try lastValue(fields.readList()) { (item) throws(RLPError) in try item.read() }
            let code = try lastValue(fields.readList()) { (item) throws(RLPError) in
                try item.readBytes(limit: Self.maxCodeSize)
            }
            change.code = code.map { Array($0) }
            try fields.expectEnd()
            if !change.isEmpty { changes.append(change) }
        }
        return changes
    }

    /// - Returns: the slots in ascending order.
    private mutating func readWrites(
        _ list: RLPReader, into change: inout AccountChange
    ) throws(RLPError) -> [UInt256] {
        var list = list
        var slots: [UInt256] = []
        while !list.isAtEnd {
            var entry = try list.readList()
            let slot: UInt256 = try entry.read()
            try check(slots.last.map { $0 < slot } ?? true, .slotOrder)
            try countItem()
            let value: UInt256? = try lastValue(entry.readList()) { (item) throws(RLPError) in try item.read() }
            try check(value != nil, .writtenSlots)
            try entry.expectEnd()
            change.slots[slot.bigEndian] = value
            slots.append(slot)
        }
        return slots
    }

    /// - Parameter written: in ascending order.
    private mutating func checkReads(_ list: RLPReader, written: [UInt256]) throws(RLPError) {
        var list = list
        var written = written[...]
        var last: UInt256?
        while !list.isAtEnd {
            let slot: UInt256 = try list.read()
            try check(last.map { $0 < slot } ?? true, .slotOrder)
            last = slot
            try countItem()
            written = written.drop { $0 < slot }
            try check(written.first != slot, .readSlots)
            if let count = accessed?.count { accessed?[count - 1].slots.append(slot.bigEndian) }
        }
    }

    /// The last value of `[[index, value], …]`; nil if there is none.
    private mutating func lastValue<Value>(
        _ list: RLPReader, _ read: (inout RLPReader) throws(RLPError) -> Value
    ) throws(RLPError) -> Value? {
        var list = list
        var last: (index: UInt32, value: Value)?
        while !list.isAtEnd {
            var change = try list.readList()
            let index: UInt32 = try change.read()
            try check(last.map { $0.index < index } ?? true, .indexOrder)
            try check(index <= lastIndex, .lastIndex)
            last = (index, try read(&change))
            try change.expectEnd()
        }
        return last?.value
    }

    private mutating func countItem() throws(RLPError) {
        try check(itemsLeft > 0, .size)
        itemsLeft -= 1
    }

    private mutating func check(_ isKept: Bool, _ rule: AccessListRule) throws(RLPError) {
        guard !isKept else { return }
        brokenRule = rule
        throw .invalidValue
    }
}
