import StarlingBlocks
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingEthNode

/// A node whose configuration lacks the newest fork of its chain.
@Suite struct ForkWatchTests {
    private static let london: UInt64 = 1_700_000_000
    private static let next: UInt64 = 1_750_000_000
    private static let now: UInt64 = 1_760_000_000

    private static func schedule(_ times: [UInt64]) -> ForkSchedule {
        var config = ChainConfig(chainID: 5)
        config.shanghaiTime = times.first
        config.cancunTime = times.dropFirst().first
        return ForkSchedule(config: config, genesisHash: Hash32(), genesisTime: 0)
    }

    private let known = schedule([london])
    private let complete = schedule([london, next])

    private func activation(of forkID: ForkID, time: UInt64 = now) -> UInt64? {
        known.unknownFork(in: forkID, number: 100, time: time, unixTime: Self.now)
    }

    @Test func theTimeOfAnUnknownForkFollowsFromItsForkID() {
        #expect(activation(of: complete.forkID(number: 100, time: Self.now)) == Self.next)
        // Before the fork the nodes announce it.
        #expect(activation(of: complete.forkID(number: 100, time: Self.next - 1)) == Self.next)
        #expect(activation(of: known.forkID(number: 100, time: Self.now)) == nil)
        #expect(activation(of: known.forkID(number: 0, time: 0)) == nil, "a node that is syncing")
        var found = 0
        var random = NodeRandom(seed: 1)
        for _ in 0..<10_000
        where activation(of: ForkID(hash: UInt32(truncatingIfNeeded: random.next()), next: 0)) != nil {
            found += 1
        }
        #expect(found < 250, "other chains' fork ids rarely look like that: \(found) of 10,000")
    }

    @Test func severalRangesMustAgree() throws {
        var head = try #require(try Forge(Forge.genesis(), blocks: 1, from: 4).heads.first)
        head.header.timestamp = Self.now
        let view = EthView(networkID: 1, genesisHash: Hash32(), forks: known, head: head)
        var watch = ForkWatch()
        let forkID = complete.forkID(number: 100, time: Self.now)
        func record(_ forkID: ForkID, _ ip: UInt32) { watch.record(forkID, by: .v4(ip), view, unixTime: Self.now) }
        for host in 0..<9 as Range<UInt32> { record(forkID, 0x2000_0001 + host) }
        #expect(watch.unknownFork(head: 100, unixTime: Self.now) == nil, "one range has one vote")
        record(forkID, 0x2100_0001)
        record(forkID, 0x2200_0001)
        let expected = UnknownFork(forkID: "\(forkID)", activation: Self.next, isActive: true, ranges: 3)
        #expect(watch.unknownFork(head: 100, unixTime: Self.now) == expected)
        for range in 0..<4 as Range<UInt32> {
            record(known.forkID(number: 100, time: Self.now), 0x3000_0001 + range << 24)
        }
        #expect(watch.unknownFork(head: 100, unixTime: Self.now) == nil, "most nodes have the same forks as this one")
    }

    /// The view of a node that hasn't synced yet.
    private func newNode() throws -> EthView {
        var head = try #require(try Forge(Forge.genesis(), blocks: 1, from: 4).heads.first)
        head.header.timestamp = 1
        return EthView(networkID: 1, genesisHash: Hash32(), forks: known, head: head)
    }

    @Test func oneConfiguredPeerWarnsANewNodeOfAComingFork() throws {
        let view = try newNode()
        var watch = ForkWatch()
        let before = Self.next - 1
        let forkID = complete.forkID(number: 100, time: before)
        // Other new nodes don't outvote it.
        for range in 0..<4 as Range<UInt32> {
            watch.record(view.forkID, by: .v4(0x3000_0001 + range << 24), view, unixTime: before)
        }
        watch.record(forkID, by: .loopback, from: .status, view, unixTime: before)
        #expect(watch.unknownFork(head: 1, unixTime: before) == nil)
        watch.record(forkID, by: .loopback, from: .configuredPeer, view, unixTime: before)
        watch.record(forkID, by: .loopback, view, unixTime: before)
        #expect(watch.unknownFork(head: 1, unixTime: before)?.isActive == false)
        #expect(watch.unknownFork(head: 1, unixTime: Self.next)?.isActive == true)
    }

    @Test func aMovedForkIsReportedWithoutItsTime() throws {
        var view = try newNode()
        view.head.header.timestamp = Self.now
        var watch = ForkWatch()
        let forkID = Self.schedule([Self.london + 5, Self.next]).forkID(number: 100, time: Self.now)
        for source in [ForkWatch.Source.record, .status] {
            for range in 0..<3 as Range<UInt32> {
                watch.record(forkID, by: .v4(0x3000_0001 + range << 24), from: source, view, unixTime: Self.now)
            }
            #expect(watch.unexplainedForkID == (source == .status ? forkID : nil))
        }
        watch.record(view.forkID, by: .loopback, view, unixTime: Self.now)
        #expect(watch.unexplainedForkID == nil)
    }

    @Test(arguments: [
        (0, "1970-01-01 00:00 UTC"), (1_709_208_000, "2024-02-29 12:00 UTC"), (1_798_761_599, "2026-12-31 23:59 UTC"),
        (UInt64.max, "1141709097-06-13 06:26 UTC"),
    ])
    func dates(_ seconds: UInt64, _ text: String) { #expect("\(UnixDate(seconds))" == text) }
}
