package import StarlingDevP2P
package import StarlingSansIO

/// A log of recent peer management decisions.
///
/// A fixed number of each kind is kept, so that a flood of one kind doesn't hide another. Added candidates are only
/// counted, since discovery adds dozens at a time.
package struct PeerJournal: Sendable {
    /// A decision and its time.
    package struct Entry: Hashable, Sendable {
        /// The decision's sequence number, starting at 1. Entries that are no longer kept are counted too.
        package let number: UInt64
        /// When it was made.
        package let at: Instant
        /// The decision.
        package let event: PeerEvent
        package var violation: OffenceDetail?
    }

    /// The key under which decisions are counted.
    package struct Reason: Hashable, Comparable, Sendable {
        /// The kind of decision.
        package let kind: PeerEvent.Kind
        /// The reason as a token (`PeerEvent.label`).
        package let label: String

        package static func < (left: Self, right: Self) -> Bool {
            (left.kind.rawValue, left.label) < (right.kind.rawValue, right.label)
        }
    }

    /// The number of decisions of one kind that are kept.
    package static let capacityPerKind = 128

    private var entries: [PeerEvent.Kind: [Entry]] = [:]
    private var counts: [Reason: UInt64] = [:]
    private var lastNumber: UInt64 = 0

    package init() {}

    /// The number of decisions of a kind so far.
    ///
    /// - Complexity: O(n) in the number of reasons, some dozens.
    package func count(of kind: PeerEvent.Kind) -> UInt64 {
        counts.reduce(0) { $1.key.kind == kind ? $0 &+ $1.value : $0 }
    }

    /// The number of decisions for each reason so far, ordered by reason.
    package var countsByReason: [(reason: Reason, count: UInt64)] {
        counts.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The newest decisions, at most `limit`, the newest last.
    package func newest(_ limit: Int) -> [Entry] {
        let kept = PeerEvent.Kind.allCases.flatMap { (entries[$0] ?? []).suffix(Self.capacityPerKind) }
        return kept.sorted { $0.number < $1.number }.suffix(max(0, limit))
    }

    /// Adds a decision.
    ///
    /// - Complexity: O(1) amortised.
    package mutating func note(_ event: PeerEvent, at now: Instant, violation: OffenceDetail? = nil) {
        let kind = event.kind
        lastNumber += 1
        counts[Reason(kind: kind, label: event.label), default: 0] += 1
        guard kind != .candidateAdded else { return }
        var kept = entries.removeValue(forKey: kind) ?? []
        // The older half is dropped at twice the capacity, so that entries aren't moved on each call.
        if kept.count >= 2 * Self.capacityPerKind { kept.removeFirst(Self.capacityPerKind) }
        let violation = kind == .offence || kind == .banned ? violation : nil
        kept.append(Entry(number: lastNumber, at: now, event: event, violation: violation))
        entries[kind] = kept
    }
}
