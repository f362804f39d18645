import StarlingDevP2P
import StarlingNodeCore
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import Testing

@Suite("Two nodes with one key")
struct SharedKeyWatchTests {
    @Test(
        arguments: [
            PeerEvent.disconnected(NodeID(), .local(.alreadyConnected)), .refused(NodeID(), .alreadyConnected),
            .disconnected(NodeID(), .remote(.alreadyConnected)),
        ], [5, 60])
    func onlyFrequentDuplicatesCauseOneWarning(event: PeerEvent, interval: Int) {
        var watch = SharedKeyWatch()
        let warnings = (0..<20).compactMap { round in
            watch.warning(after: event, now: Instant(nanoseconds: 0) + .seconds(round * interval))
        }
        #expect(warnings.count == (interval == 5 ? 1 : 0))
        #expect(warnings.allSatisfy { $0.contains("its own key") })
    }
}
