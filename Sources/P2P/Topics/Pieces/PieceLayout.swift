/// The division of a payload into pieces, which follows from its size alone.
package struct PieceLayout: Hashable, Sendable {
    package static let maxPayloadBytes: Int = 4 << 20
    package static let maxPieceBytes: Int = maxPayloadBytes / PieceSet.capacity
    /// Smaller pieces would spend more on framing and announcements than they save in latency.
    private static let minPieceBytes: Int = 16 << 10

    package let payloadBytes: Int

    /// Returns nil for an empty or oversized payload.
    package init?(payloadBytes: Int) {
        guard (1...Self.maxPayloadBytes).contains(payloadBytes) else { return nil }
        self.payloadBytes = payloadBytes
    }

    /// The size of every piece but the last.
    package var pieceBytes: Int { max(Self.minPieceBytes, (payloadBytes + PieceSet.capacity - 1) / PieceSet.capacity) }

    package var count: Int { (payloadBytes + pieceBytes - 1) / pieceBytes }

    /// Returns the position of a piece in the payload.
    package func range(of index: Int) -> Range<Int> { index * pieceBytes..<min(payloadBytes, (index + 1) * pieceBytes) }
}
