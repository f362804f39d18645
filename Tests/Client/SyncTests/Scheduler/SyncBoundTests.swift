import Foundation
import Testing

@Suite("Faulty peers at most double the time of a sync, plus 30 s")
struct SyncBoundTests {
    private static let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

    /// Two peers with the same strategy, for each one. The long tier has every pair, and adds a third peer to each.
    private func teams<Strategy>(of all: [Strategy]) -> [[Strategy]] {
        guard Self.isLong else { return all.map { [$0, $0] } }
        let pairs = all.indices.flatMap { first in all[first...].map { [all[first], $0] } }
        return pairs + pairs.enumerated().map { $1 + [all[$0 * 37 % all.count]] }
    }

    private func expectBound<Strategy>(
        milliseconds: Int, teams: [[Strategy]], of time: (Duration, [Strategy], _ limit: Duration) throws -> Duration?
    ) throws {
        let latency = Duration.milliseconds(milliseconds)
        let alone = try #require(try time(latency, [], .seconds(600)))
        let bound = alone * 2 + .seconds(30)
        let times = try teams.map { try time(latency, $0, bound) }
        let beyond = zip(teams, times).filter { $1 == nil }.map(\.0)
        print(
            "NOTE \(milliseconds) ms: \(alone) alone, at most \(times.compactMap(\.self).max() ?? .zero) with \(teams.count) teams"
        )
        #expect(beyond.count == 0, "for example \(beyond.prefix(4).map { $0.prefix(3) })")
    }

    @Test(arguments: [50, 1_500, 2_900]) func withEveryStrategy(milliseconds: Int) throws {
        try expectBound(milliseconds: milliseconds, teams: teams(of: FaultyStrategy.all), of: FaultySync.time)
    }

    @Test(arguments: [50, 1_500, 2_900]) func withReceiptsInParts(milliseconds: Int) throws {
        try expectBound(milliseconds: milliseconds, teams: teams(of: ReceiptsStrategy.all), of: FaultyReceipts.time)
    }

    @Test func withFortyPeersThatKeepTheWorkerBusy() throws {
        let strategies = ReceiptsStrategy.all.filter { $0.rest == .endless && $0.delay < .milliseconds(100) }
        let teams = strategies.map { Array(repeating: $0, count: 40) }
        try expectBound(milliseconds: 200, teams: teams, of: FaultyReceipts.time)
    }

    @Test func withFortyPeers() throws {
        let strategies = FaultyStrategy.all.filter {
            $0.moves.last == .hang && (Self.isLong || $0.stay == .milliseconds(2_800))
        }
        try expectBound(
            milliseconds: 200, teams: strategies.map { Array(repeating: $0, count: 40) }, of: FaultySync.time)
    }
}
