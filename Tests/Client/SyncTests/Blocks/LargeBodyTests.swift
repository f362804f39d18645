import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingSync

@Suite("Downloads of large bodies") struct LargeBodyTests {
    /// The first of two peers has been asked for seven bodies.
    private func fetching(limits: DownloadLimits = .standard) throws -> Bench {
        let bench = try Bench(TestChain(length: 8), upTo: 0, limits: limits)
        _ = bench.join(.numbered(1), at: 8)
        _ = bench.work()
        _ = bench.answer()
        try #require(bench.work() == ["bodies 7 #1"])
        _ = bench.join(.numbered(2), at: 8)
        return bench
    }

    /// Lets a second pass, in which these peers have sent parts of large messages, at this rate together.
    private func second(_ bench: Bench, arriving: [UInt64], rate: Int = 40_000) -> [String] {
        (1...4).flatMap { _ in
            let actions = bench.wait(.milliseconds(250))
            let arrival = Arrival(bytes: rate / 4 / arriving.count, duration: .milliseconds(250), isPartial: true)
            for peer in arriving {
                bench.downloader.scheduler.link.record(arrival, from: Peer.numbered(peer).connection, now: bench.now)
            }
            return actions
        }
    }

    @Test func anArrivingResponseIsAwaitedForMinutes() throws {
        let bench = try fetching()
        _ = bench.leave(.numbered(2))
        #expect((1...250).flatMap { _ in second(bench, arriving: [1]) } == [])
        try #require(bench.answer() == ["decode 7 bodies"])
        #expect(bench.work() == ["import 1...8"])
    }

    @Test(arguments: [(40_000, [8, 8]), (2_000, [2, 2])])
    func anArrivingResponseIsCopiedLateOnlyIfTheLinkIsFull(rate: Int, seconds: [Int]) throws {
        let bench = try fetching()
        _ = bench.join(.numbered(3), at: 8)
        var arriving: [UInt64] = [1]
        var copies: [Int] = []
        for number in 1...60 {
            for action in second(bench, arriving: arriving, rate: rate) where action.hasPrefix("bodies") {
                #expect(action.hasPrefix("bodies 1 "))
                copies.append(number)
                arriving.append(UInt64(arriving.count + 1))
            }
        }
        #expect(copies == seconds)
        #expect(Set(bench.downloader.scheduler.pending.filter(\.isCopy).flatMap(\.blocks)).count == 2)
    }

    @Test func aPeerThatOwesALateResponseIsListedAsPaused() throws {
        let bench = try fetching()
        func pauses() -> [String] {
            bench.downloader.scheduler.downloads(of: .numbered(1), now: bench.now).compactMap(\.pause)
        }
        #expect(pauses() == [])
        try #require(bench.wait(.seconds(2)).contains("bodies 1 #2"))
        #expect(pauses() == ["late response"])
    }

    @Test func aBodyThatIsBeingCheckedIsNotRequestedAgain() throws {
        var limits = DownloadLimits.standard
        limits.rivalDelay = .seconds(60)
        let bench = try fetching(limits: limits)
        try #require(bench.wait(.seconds(2)) == ["bodies 1 #2"])
        bench.now = bench.now + .milliseconds(1_900)
        _ = bench.answer()
        #expect(bench.join(.numbered(3), at: 8) == [])
        bench.now = bench.now + .milliseconds(100)
        #expect(bench.join(.numbered(4), at: 8) == [])
    }

    @Test func bodiesOutliveTheirSession() throws {
        let bench = try fetching()
        _ = bench.leave(.numbered(2))
        _ = bench.answer(bench.chain.blocks[2...4] + bench.chain.blocks[6...8])
        _ = bench.work()
        _ = bench.leave(.numbered(1))
        bench.requests = []
        #expect(bench.join(.numbered(3), at: 8) == ["find"])
        _ = bench.work()
        _ = bench.answer()
        #expect(bench.work() == ["bodies 1 #3"])
    }
}
