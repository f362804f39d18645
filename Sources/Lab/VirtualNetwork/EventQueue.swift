public import HeapModule
public import StarlingSansIO

/// A queue of future events, ordered by time. The heap moves small entries; the events themselves stay in their slots.
///
/// It is inlinable, so that each module specializes it for its own event type. It is public because the compiler
/// doesn't specialize `package` declarations across modules.
public struct EventQueue<Event> {
    @usableFromInline
    struct Entry: Comparable {
        @usableFromInline let at: Instant
        /// Events at the same time keep the order in which they were inserted.
        @usableFromInline let sequence: UInt64
        @usableFromInline let slot: Int

        @inlinable
        init(at: Instant, sequence: UInt64, slot: Int) {
            self.at = at
            self.sequence = sequence
            self.slot = slot
        }

        @inlinable
        static func < (left: Self, right: Self) -> Bool {
            left.at != right.at ? left.at < right.at : left.sequence < right.sequence
        }
    }

    @usableFromInline var heap = Heap<Entry>()
    @usableFromInline var slots: [Event?] = []
    @usableFromInline var free: [Int] = []
    @usableFromInline var sequence: UInt64 = 0

    /// An empty queue.
    @inlinable
    public init() {}

    /// The time of the next event; nil if there is none.
    @inlinable
    public var nextMoment: Instant? { heap.min?.at }

    /// Adds an event. Events at the same time keep their order.
    @inlinable
    public mutating func insert(_ event: Event, at moment: Instant) {
        sequence += 1
        let slot = free.popLast() ?? slots.count
        if slot == slots.count { slots.append(event) } else { slots[slot] = event }
        heap.insert(Entry(at: moment, sequence: sequence, slot: slot))
    }

    /// Removes and returns the next event; nil if there is none.
    @inlinable
    public mutating func next() -> (at: Instant, event: Event)? {
        guard let entry = heap.popMin(), let event = slots[entry.slot] else { return nil }
        slots[entry.slot] = nil
        free.append(entry.slot)
        return (entry.at, event)
    }
}
