import DequeModule
package import StarlingSansIO

/// One direction of a TCP connection over a faulty link. It holds bytes until they are due, and never loses or reorders any.
package struct FaultyStream<Piece> {
    private var held = Deque<(piece: Piece, bytes: Int, due: Instant)>()
    private var heldBytes = 0
    private var fault = LinkFault.sound
    /// The fault in the reverse direction, which carries the acknowledgements.
    private var back = LinkFault.sound
    /// The bytes delivered while the reverse direction is cut. Delivery stalls after TCP's initial window.
    private var unacknowledged = 0
    private var bottleneck = Bottleneck()
    private var random: NodeRandom

    package init(random: NodeRandom) { self.random = random }

    /// Whether the link has no fault and nothing is queued, so that bytes may bypass `append`.
    package var isClear: Bool { held.isEmpty && fault == .sound && !back.isCut }

    /// Whether the sender should wait. The limit is 4 MiB, Linux's largest send buffer, or the bytes that a link with
    /// limited bandwidth has in flight, if that is less.
    package var isFull: Bool {
        let maxBytesInFlight = fault.bandwidth.map { $0 * (0.25 + 2 * fault.delay) } ?? .infinity
        return Double(heldBytes) >= min(maxBytesInFlight, 4_194_304)
    }

    /// The size into which to split data, so that a slow link delivers it evenly (a piece every 20 ms).
    package var pieceBytes: Int { fault.bandwidth.map { max(TCPModel.segmentBytes, Int($0 / 50)) } ?? 65_536 }

    /// The time at which `next` returns a piece; nil if nothing is queued, or delivery is stalled until the link
    /// changes.
    package var deadline: Instant? {
        fault.isCut || unacknowledged >= TCPModel.initialWindow ? nil : held.first?.due
    }

    /// Sets the faults of both directions. If the forward fault changes, queued pieces are rescheduled as if sent now.
    package mutating func set(_ fault: LinkFault, back: LinkFault, now: Instant) {
        if !back.isCut { unacknowledged = 0 }
        self.back = back
        guard fault != self.fault else { return }
        self.fault = fault
        bottleneck = Bottleneck()
        for index in held.indices { held[index].due = arrival(of: held[index].bytes, now) }
    }

    package mutating func append(_ piece: Piece, bytes: Int, now: Instant) {
        held.append((piece, bytes, arrival(of: bytes, now)))
        heldBytes += bytes
    }

    /// Removes the first piece if it has arrived.
    package mutating func next(now: Instant) -> Piece? {
        guard let deadline, deadline <= now else { return nil }
        let first = held.removeFirst()
        heldBytes -= first.bytes
        if back.isCut { unacknowledged += first.bytes }
        return first.piece
    }

    /// Removes and returns all undelivered pieces.
    package mutating func takeRest() -> [Piece] {
        defer { (held, heldBytes) = ([], 0) }
        return held.map(\.piece)
    }

    private mutating func arrival(of bytes: Int, _ now: Instant) -> Instant {
        let late = TCPModel.retransmission(
            of: bytes, loss: fault.loss, roundTrip: .seconds(fault.delay + back.delay), using: &random)
        return bottleneck.pass(bytes, fault, now: now) + fault.drawDelay(using: &random) + late
    }
}
