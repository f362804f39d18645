import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
public import StarlingPrimitives

/// An application's key-value store during one call. Each access costs gas, which bounds both the work and the state's
/// growth.
///
/// The values are in the storage of the application's account. Each fills consecutive slots, starting at the Keccak-256
/// of its key: four bytes with the value's size plus one, followed by the value.
public struct ApplicationState: ~Copyable {
    /// The maximum size of a key in bytes.
    public static let maxKeyBytes = 1_024
    /// The maximum size of a value in bytes. Writing that much costs 10.3 million gas, within the cap of EIP-7825.
    public static let maxValueBytes = 16_384

    /// The EVM's prices for a cold slot (EIP-2929) and for a log.
    private enum Gas {
        static let read: UInt64 = 2_100
        static let write: UInt64 = 5_000
        static let newSlot: UInt64 = 20_000
        static let log: UInt64 = 375
        static let logByte: UInt64 = 8
    }

    private static let sizeBytes = 4
    private static let maxTopics = 4

    /// The block number. In `check`, it is the number of the next block.
    public let number: UInt64
    /// The block's timestamp in seconds since the Unix epoch. In `check`, it is the head's.
    public let timestamp: UInt64

    private let address: Address
    /// The underlying state, which is only read. Writes are collected in `written`.
    var world = WorldState()
    private(set) var gasLeft: UInt64
    private(set) var written: [Hash32: UInt256] = [:]
    private(set) var logs: [Log] = []
    /// This flag and `failure` decide how the call ends, even if the application catches their errors.
    private(set) var isOutOfGas = false
    private(set) var failure: ExecutionError?

    init(of address: Address, in context: BlockContext, gas: UInt64) {
        self.address = address
        number = context.number
        timestamp = context.timestamp
        gasLeft = gas
    }

    /// The value of a key; nil if it has none. Costs 2,100 gas a slot.
    public mutating func value(for key: some Collection<UInt8>) throws(ApplicationError) -> [UInt8]? {
        let first = try Self.firstSlot(of: key)
        try charge(Gas.read)
        var bytes = try slot(first).bigEndian.bytes
        guard let size = Self.size(in: bytes) else { return nil }
        for index in 1..<Self.slotCount(size) {
            try charge(Gas.read)
            bytes += try slot(first &+ UInt256(UInt64(index))).bigEndian.bytes
        }
        return Array(bytes.dropFirst(Self.sizeBytes).prefix(size))
    }

    /// Sets the value of a key; nil removes it. Costs 20,000 gas for each slot that changes from zero to nonzero, and
    /// 5,000 for each other slot of the old or the new value.
    public mutating func set(_ value: [UInt8]?, for key: some Collection<UInt8>) throws(ApplicationError) {
        let first = try Self.firstSlot(of: key)
        var bytes: [UInt8] = []
        if let value {
            guard value.count <= Self.maxValueBytes else {
                throw .refused("a value has at most \(Self.maxValueBytes) bytes")
            }
            bytes = withUnsafeBytes(of: UInt32(value.count + 1).bigEndian) { Array($0) } + value
        }
        let oldSize = Self.size(in: try slot(first).bigEndian.bytes)
        let count = Self.slotCount(max(oldSize ?? 0, value?.count ?? 0))
        bytes += repeatElement(0, count: 32 * count - bytes.count)
        for index in 0..<count {
            let place = first &+ UInt256(UInt64(index))
            let word = UInt256(bigEndian: bytes[32 * index..<32 * (index + 1)]) ?? .zero
            let isNew = try slot(place).isZero && !word.isZero
            try charge(isNew ? Gas.newSlot : Gas.write)
            written[place.bigEndian] = word
        }
    }

    /// Adds a log to the transaction's receipt, for `eth_getLogs` and subscriptions. Costs 375 gas, plus 375 per topic
    /// and 8 per byte.
    ///
    /// - Parameter topics: at most four.
    public mutating func log(topics: [Hash32], data: [UInt8] = []) throws(ApplicationError) {
        guard topics.count <= Self.maxTopics else { throw .refused("a log has at most \(Self.maxTopics) topics") }
        try charge(Gas.log * UInt64(1 + topics.count) + Gas.logByte * UInt64(data.count))
        logs.append(Log(address: address, topics: topics, data: data))
    }

    /// Charges gas for the application's own work. Call it before the work. For comparison, `ecrecover` costs 3,000.
    public mutating func charge(_ gas: UInt64) throws(ApplicationError) {
        guard gas <= gasLeft, !isOutOfGas else {
            gasLeft = 0
            isOutOfGas = true
            throw .outOfGas
        }
        gasLeft -= gas
    }

    private mutating func slot(_ place: UInt256) throws(ApplicationError) -> UInt256 {
        if let word = written[place.bigEndian] { return word }
        do throws(ExecutionError) {
            return try world.slot(place.bigEndian, of: address)
        } catch {
            failure = error
            throw .unavailable("\(error)")
        }
    }

    private static func firstSlot(of key: some Collection<UInt8>) throws(ApplicationError) -> UInt256 {
        guard key.count <= maxKeyBytes else { throw .refused("a key has at most \(maxKeyBytes) bytes") }
        return UInt256(bigEndian: Keccak256.hash(key))
    }

    /// Returns the size of the value that begins in a slot; nil if none does. It is clamped, because a genesis file can
    /// put anything there.
    private static func size(in slot: [UInt8]) -> Int? {
        let number = slot.prefix(sizeBytes).reduce(0) { $0 << 8 | Int($1) }
        return number == 0 ? nil : min(number - 1, maxValueBytes)
    }

    private static func slotCount(_ size: Int) -> Int { (sizeBytes + size + 31) / 32 }
}
