import Chain
import DevP2P
import Primitives
import Testing

@testable import Sync

@Suite("Downloads of large bodies") struct LargeBodyTests {
    /// The first of two peers has been asked for a body with the gas of 7 MiB of call data.
    private func waiting(gasLimit: UInt64) throws -> Bench {
        var chain = TestChain(length: 0)
        for number in 1...2 {
            chain.extend(by: 1)
            var header = chain.tip.header
            header.gasLimit = gasLimit
            header.gasUsed = 16 * (7 << 20)
            chain.blocks[number] = Block(header: header, body: chain.tip.body)
        }
        let bench = try Bench(chain, upTo: 1)
        _ = bench.join(.numbered(1), at: 2)
        _ = bench.work()
        _ = bench.answer()
        try #require(bench.work() == ["bodies 1 #1"])
        _ = bench.join(.numbered(2), at: 2)
        return bench
    }

    @Test func aSlowTransferIsNeitherDuplicatedNorAbandoned() throws {
        let bench = try waiting(gasLimit: 1_000_000_000)
        #expect(bench.wait(.seconds(29)) == [])
        try #require(bench.answer() == ["decode 1 bodies"])
        #expect(bench.work() == ["import 2...2"])
    }

    @Test func smallerBodiesAddUpUntilTheResponseIsFull() {
        let times = [2, 3, 100].map {
            DownloadLimits.transferTime(gas: Array(repeating: 16 << 20, count: $0), limit: .max)
        }
        #expect(times == [.zero, .seconds(12), .seconds(12)])
    }

    @Test(arguments: [(1_000_000_000, 30), (30_000_000, 2)] as [(UInt64, Int)])
    func theChainsGasLimitBoundsTheWait(gasLimit: UInt64, seconds: Int) throws {
        #expect(try waiting(gasLimit: gasLimit).wait(.seconds(seconds)) == ["bodies 1 #2"])
    }

    /// The first of two peers has been asked for seven bodies.
    private func fetching() throws -> Bench {
        let bench = try Bench(TestChain(length: 8), upTo: 0)
        _ = bench.join(.numbered(1), at: 8)
        _ = bench.work()
        _ = bench.answer()
        try #require(bench.work() == ["bodies 7 #1"])
        _ = bench.join(.numbered(2), at: 8)
        return bench
    }

    @Test func anArrivingResponseIsDuplicatedOneBodyAtATime() throws {
        let bench = try fetching()
        bench.downloader.extendTimeouts([Peer.numbered(1).connection: bench.now], now: bench.now)
        #expect(bench.wait(.seconds(2)) == ["bodies 1 #2"])
        #expect(bench.join(.numbered(3), at: 8) == ["bodies 1 #3"])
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

    @Test func aSlowTransferPostponesTheFallbackOnlyForItsAllowance() throws {
        let bench = try fetching()
        bench.downloader.transferAllowance = .seconds(16)
        let seconds = (1...60).first { _ in
            bench.downloader.extendTimeouts([Peer.numbered(1).connection: bench.now], now: bench.now)
            return !bench.wait(.seconds(1)).isEmpty
        }
        #expect(seconds == 17)
    }

    @Test func onlyTheSyncPeerCanPostponeTheFallback() throws {
        let bench = try fetching()
        bench.downloader.transferAllowance = .seconds(16)
        _ = bench.wait(.seconds(2))
        bench.downloader.extendTimeouts([Peer.numbered(2).connection: bench.now], now: bench.now)
        _ = bench.wait(.seconds(2))
        #expect(bench.downloader.followedPeer == .numbered(2))
    }
}
