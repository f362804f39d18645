import StarlingFaults
import StarlingSansIO
import Testing

@Suite("A stream over a faulty link")
struct FaultyStreamTests {
    static let start = Instant(unixSeconds: 1000)

    /// With pieces of 1,000 bytes.
    static func stream(_ fault: LinkFault, back: LinkFault = .sound, pieces: Int) -> FaultyStream<Int> {
        var stream = FaultyStream<Int>(random: NodeRandom(seed: 1, stream: 1))
        stream.set(fault, back: back, now: start)
        for piece in 0..<pieces { stream.append(piece, bytes: 1000, now: start) }
        return stream
    }

    static func arrived(_ stream: inout FaultyStream<Int>, after seconds: Double) -> [Int] {
        var pieces: [Int] = []
        while let piece = stream.next(now: start + .seconds(seconds)) { pieces.append(piece) }
        return pieces
    }

    @Test func delayAndBandwidthAddUp() {
        var stream = Self.stream(LinkFault(delay: 1, bandwidth: 2000), pieces: 10)
        #expect(stream.isFull && Self.arrived(&stream, after: 1.49).isEmpty)
        #expect(Self.arrived(&stream, after: 3) == [0, 1, 2, 3])
        stream.set(.sound, back: .sound, now: Self.start + .seconds(3))
        #expect(!stream.isClear, "nothing may overtake")
        #expect(Self.arrived(&stream, after: 3).count == 6 && stream.isClear)
    }

    @Test func lossAndJitterKeepTheOrder() {
        var stream = Self.stream(LinkFault(delay: 0.05, jitter: 0.05, loss: 0.3), pieces: 100)
        let early = Self.arrived(&stream, after: 0.1)
        #expect(early.count < 100 && early + Self.arrived(&stream, after: 10_000) == Array(0..<100))
    }

    @Test func aCutHoldsEverythingUpToABound() {
        var stream = Self.stream(LinkFault(isCut: true), pieces: 4200)
        #expect(stream.isFull && Self.arrived(&stream, after: 100).isEmpty)
    }

    @Test func withoutAcknowledgementsOneWindowArrives() {
        var stream = Self.stream(.sound, back: LinkFault(isCut: true), pieces: 20)
        #expect(Self.arrived(&stream, after: 100).count == 15)
        stream.set(.sound, back: .sound, now: Self.start)
        #expect(Self.arrived(&stream, after: 100).count == 5)
    }
}
