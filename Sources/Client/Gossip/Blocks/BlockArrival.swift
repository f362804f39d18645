import DequeModule
package import StarlingPrimitives
package import StarlingSansIO

/// How and when a block reached this node, to measure propagation.
package struct BlockArrival: Hashable, Sendable {
    /// The hash of the block.
    package let hash: Hash32
    /// The number of the block.
    package internal(set) var number: UInt64
    /// When the first peer announced it; nil if the block arrived first.
    package var announced: Instant?
    /// When the block itself arrived, or was published here; nil while it is only announced.
    package var received: Instant?
    /// When it was accepted, that is, imported.
    package var accepted: Instant?
    /// The peer that sent it first; nil for a block of this node.
    package var source: NodeID?
    /// The number of times that it arrived.
    package var copies = 0
    /// The number of times that it was announced.
    package var announcements = 0
}

/// The arrivals of the latest blocks.
struct ArrivalLog: Sendable {
    private let capacity: Int
    private var arrivals: [Hash32: BlockArrival] = [:]
    private var order = Deque<Hash32>()

    init(capacity: Int) { self.capacity = max(1, capacity) }

    subscript(hash: Hash32) -> BlockArrival? { arrivals[hash] }

    /// All arrivals, in the order in which this node learned of the blocks.
    var all: [BlockArrival] { order.compactMap { arrivals[$0] } }

    mutating func update(_ hash: Hash32, number: UInt64, _ change: (inout BlockArrival) -> Void) {
        if arrivals[hash] == nil {
            order.append(hash)
            if order.count > capacity { arrivals[order.removeFirst()] = nil }
        }
        change(&arrivals[hash, default: BlockArrival(hash: hash, number: number)])
    }
}
