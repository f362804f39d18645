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

    /// Lets a second pass, in which these peers have sent a part of a large message.
    private func second(_ bench: Bench, arriving: [UInt64]) -> [String] {
        let transfers = arriving.map { (Peer.numbered($0).connection, bench.now) }
        bench.downloader.scheduler.transfersProgressed(Dictionary(uniqueKeysWithValues: transfers))
        return bench.wait(.seconds(1))
    }

    @Test func anArrivingResponseIsAwaitedForMinutes() throws {
        let bench = try fetching()
        _ = bench.leave(.numbered(2))
        #expect((1...250).flatMap { _ in second(bench, arriving: [1]) } == [])
        try #require(bench.answer() == ["decode 7 bodies"])
        #expect(bench.work() == ["import 1...8"])
    }

    @Test func anArrivingResponseIsCopiedOneBodyAtATime() throws {
        let bench = try fetching()
        _ = bench.join(.numbered(3), at: 8)
        var copies: [Int] = []
        for number in 1...300 {
            var actions = second(bench, arriving: number <= 16 ? [1] : [1, 2, 3])
            while !bench.tasks.isEmpty { actions += bench.work() }
            // Headers arrive at once.
            if let index = bench.requests.firstIndex(where: { $0.message.messageID == .getBlockHeaders }) {
                bench.requests.swapAt(0, index)
                actions += bench.answer() + bench.work()
            }
            #expect(actions.allSatisfy { !$0.hasPrefix("bodies") || $0.hasPrefix("bodies 1 ") })
            copies += actions.filter { $0.hasPrefix("bodies") }.map { _ in number }
        }
        #expect(copies.prefix(2) == [16, 256])
    }

    @Test func aPeerThatWasFarSlowerThanAnotherGetsNoTimeForItsTransfer() throws {
        let bench = try fetching()
        _ = bench.leave(.numbered(2))
        for _ in 1...15 { _ = second(bench, arriving: [1]) }
        _ = bench.answer(bench.chain.blocks[1...4] + bench.chain.blocks[6...7])
        _ = bench.work()
        #expect(bench.join(.numbered(2), at: 8) == [])
        #expect(second(bench, arriving: [1]) == [])
        #expect(second(bench, arriving: [1]) == ["bodies 1 #2"])
    }

    @Test func aPeerThatOwesALateResponseIsListedAsPaused() throws {
        let bench = try fetching()
        func pauses() -> [String] {
            bench.downloader.scheduler.downloads(of: .numbered(1), now: bench.now).compactMap(\.pause)
        }
        #expect(pauses() == [])
        try #require(bench.wait(.seconds(2)) == ["bodies 1 #2"])
        #expect(pauses() == ["late response"])
    }

    @Test func aBodyThatIsBeingCheckedIsNotRequestedAgain() throws {
        var limits = DownloadLimits.standard
        limits.stallPatience = .seconds(60)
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
        _ = bench.wait(.seconds(4))
        try #require(bench.downloader.followedPeer == .numbered(2))
        _ = bench.work()
        try #require(bench.answer() == ["decode 7 bodies"])
        _ = bench.work()
        // The second peer's bodies never arrive, but its headers do.
        bench.requests.removeFirst(bench.requests.count - 1)
        _ = bench.answer()
        #expect(bench.work() == ["import 1...8"])
    }

    @Test func onlyAPeerThatWasAskedForTheBodyPostponesTheFallbackAndNotForLong() throws {
        for (sender, seconds) in [(3, 4), (2, 20)] as [(UInt64, Int)] {
            let bench = try fetching()
            _ = bench.join(.numbered(3), at: 0)
            let switchedAt = (1...60).first { _ in
                _ = second(bench, arriving: [sender])
                return bench.downloader.followedPeer == .numbered(2)
            }
            #expect(switchedAt == seconds)
        }
    }
}
