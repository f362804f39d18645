import DequeModule
package import SansIO

/// One direction of a TCP connection over a faulty link. It holds bytes until they are due, and never loses or reorders any.
package struct FaultyStream<Piece> {
    private var held = Deque<(piece: Piece, bytes: Int, due: Instant)>()
    private var heldBytes = 0
    private var fault = LinkFault.sound
    /// The way of the acknowledgements.
    private var back = LinkFault.sound
    private var unacknowledged = 0
    private var bottleneck = Bottleneck()
    private var random: NodeRandom

    package init(random: NodeRandom) { self.random = random }

    /// Whether bytes may pass without `append`.
    package var isClear: Bool { held.isEmpty && fault == .sound && !back.isCut }

    /// Whether the sender should wait. The bound is Linux's largest send buffer, or what a slow link has under way.
    package var isFull: Bool {
        let underWay = fault.bandwidth.map { $0 * (0.25 + 2 * fault.delay) } ?? .infinity
        return Double(heldBytes) >= min(underWay, 4_194_304)
    }

    /// The size of pieces with which a slow link delivers evenly.
    package var pieceBytes: Int { fault.bandwidth.map { max(TCPModel.segmentBytes, Int($0 / 50)) } ?? 65_536 }

    /// When `next` has a piece; nil if that takes a change of the link or another piece.
    package var deadline: Instant? {
        fault.isCut || unacknowledged >= TCPModel.initialWindow ? nil : held.first?.due
    }

    /// Changes the link. What is held sets out anew.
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

    /// Removes what hasn't arrived.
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
