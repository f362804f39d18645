import StarlingSansIO
import Testing

@testable import StarlingTorrent

struct PartialPieceTests {
    @Test(arguments: [(1, true), (19, false)])
    func aSlowOwnerLosesASuspectPiece(secondsPerBlock: Int, isKept: Bool) {
        var now = Instant(nanoseconds: 0)
        var piece = PartialPiece(index: 0, length: 64 << 20, failures: 1, now: now)
        for block in piece.requestOpen(from: .mirror(0), limit: 100) {
            now = now + .seconds(secondsPerBlock)
            _ = piece.store([], block, from: .mirror(0), now: now)
        }
        #expect(piece.isExclusive(now: now) == isKept)
    }
}
