import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives

/// The newest complete blocks, held for relaying and for requests. Bounded in number and bytes.
struct HeldBlocks: Sendable {
    /// The forms that a block was assembled from. They are checked against the block once it is known to be valid.
    struct Origin: Sendable {
        /// Nil if all forms are gone.
        var partial: PartialBlock<CompactForm>?
        /// The index of the form that became the block; nil for a block that arrived whole.
        let form: Int?
    }

    struct Held: Sendable {
        var block: GossipBlock
        /// The size in memory, including the compact form once there is one.
        var bytes: Int
        /// The size on the wire as a compact block.
        let compactBytes: Int
        /// The peers that sent it, to be reported if the block is invalid.
        var senders: [Peer]
        /// Indices of transactions that this node lacked when the block arrived.
        let brought: [UInt16]
        /// The compact form that this node sends; nil before the first use.
        var compact: CompactBlock?
        /// Nil once the block's body is known to be valid.
        var origin: Origin?
        /// Whether it has been verified and relayed. Only then is it served.
        var isPushed = false
        var isAccepted = false
        /// Whether it has failed in execution after it was relayed.
        var isRejected = false
    }

    /// The maximum number of senders that are remembered, to be reported if the block is invalid.
    private static let maxSenders = 16

    private let maxCount: Int
    private let maxBytes: Int
    private var blocks: [Hash32: Held] = [:]
    private var hashes: [TopicMessageID: Hash32] = [:]
    private var order: [Hash32] = []
    private(set) var bytes = 0

    init(maxCount: Int, maxBytes: Int) {
        self.maxCount = max(1, maxCount)
        self.maxBytes = maxBytes
    }

    var count: Int { blocks.count }

    subscript(hash: Hash32) -> Held? { blocks[hash] }

    subscript(id: TopicMessageID) -> Held? { hashes[id].flatMap { blocks[$0] } }

    /// The blocks with this number or a higher one, in the order of their arrival.
    func blocks(from number: UInt64) -> [Block] {
        order.compactMap { blocks[$0]?.block.block }.filter { $0.number >= number }
    }

    mutating func insert(_ block: GossipBlock, from senders: [Peer], origin: Origin? = nil) {
        let hash = block.block.hash
        guard blocks[hash] == nil else { return }
        let size = block.block.transactions.reduce(1024) { $0 + $1.size + 256 } + (origin?.partial?.byteCount ?? 0)
        let compactBytes = 600 + ShortIDHash.byteCount * block.block.transactions.count
        let brought = origin.flatMap { origin in origin.form.flatMap { origin.partial?.forms[$0].brought } }
        blocks[hash] = Held(
            block: block, bytes: size, compactBytes: compactBytes,
            senders: Array(senders.prefix(Self.maxSenders)), brought: brought ?? [], origin: origin)
        hashes[TopicMessageID(prefixOf: hash)] = hash
        order.append(hash)
        bytes += size
        // The newest block stays, whatever its size. Rejected blocks go first, so that they can't displace others.
        while order.count > 1, order.count > maxCount || bytes > maxBytes {
            remove(order.first { blocks[$0]?.isRejected == true } ?? order[0])
        }
    }

    mutating func addSender(_ peer: Peer, of hash: Hash32) {
        guard let held = blocks[hash], held.senders.count < Self.maxSenders else { return }
        if !held.senders.contains(peer) { blocks[hash]?.senders.append(peer) }
    }

    /// Adds another form of a block that is being checked.
    mutating func add(_ form: CompactForm, _ hash: Hash32) {
        guard blocks[hash]?.origin?.partial != nil else { return }
        blocks[hash]?.origin?.partial?.add(form, limit: .max)
        change(hash, by: form.byteCount)
    }

    /// Removes and returns the forms of a block.
    mutating func takeForms(_ hash: Hash32) -> PartialBlock<CompactForm>? {
        guard let partial = blocks[hash]?.origin?.partial else { return nil }
        blocks[hash]?.origin = nil
        change(hash, by: -partial.byteCount)
        return partial
    }

    private mutating func change(_ hash: Hash32, by size: Int) {
        blocks[hash]?.bytes += size
        bytes += size
    }

    /// Replaces a copy that has the same body, and hasn't been relayed.
    mutating func replace(_ block: GossipBlock) { blocks[block.block.hash]?.block = block }

    mutating func removeUnrelayed(_ hash: Hash32) -> Held? { blocks[hash]?.isPushed == false ? remove(hash) : nil }

    mutating func setPushed(_ hash: Hash32) { blocks[hash]?.isPushed = true }

    mutating func setCompact(_ compact: CompactBlock, _ hash: Hash32) {
        guard let held = blocks[hash], held.compact == nil else { return }
        blocks[hash]?.compact = compact
        change(hash, by: compact.byteCount)
    }

    mutating func setAccepted(_ hash: Hash32) { blocks[hash]?.isAccepted = true }

    mutating func setRejected(_ hash: Hash32) { blocks[hash]?.isRejected = true }

    @discardableResult
    mutating func remove(_ hash: Hash32) -> Held? {
        guard let held = blocks.removeValue(forKey: hash) else { return nil }
        hashes[TopicMessageID(prefixOf: hash)] = nil
        order.removeAll { $0 == hash }
        bytes -= held.bytes
        return held
    }
}
