import StarlingDevP2P
import StarlingSansIO
import Testing

@testable import StarlingPeerBook

@Suite("The states of a node with offences")
struct StandingTests {
    /// Each row: seconds passed, what happens then, and the state afterwards. A point decays in six seconds.
    @Test func transitions() {
        let table = ReputationTable.standard
        var standing = Standing(asOf: .start)
        var now = Instant.start
        func penalize(_ points: Int) -> (inout Standing, Instant) -> Void {
            { $0.penalize(points, for: .spam, table, now: $1) }
        }
        let rows: [(seconds: Int64, change: (inout Standing, Instant) -> Void, state: Standing.State)] = [
            (0, penalize(49), .clear), (0, penalize(1), .ignored),
            // 26, then 25 points.
            (144, { _, _ in }, .ignored), (6, { _, _ in }, .clear),
            (0, penalize(75), .ignored), (0, { standing, _ in standing.latchedState = .excluded }, .excluded),
            // 51, then 50 points; then 26 and 25.
            (294, { _, _ in }, .excluded), (6, { _, _ in }, .ignored), (144, { _, _ in }, .ignored),
            (6, { _, _ in }, .clear),
            (0, { $0.ban(for: .spam, table, now: $1) }, .banned), (1_799, { _, _ in }, .banned),
            (1, { _, _ in }, .clear),
        ]
        for (index, row) in rows.enumerated() {
            now = now + .seconds(row.seconds)
            row.change(&standing, now)
            #expect(standing.state(table, now: now) == row.state, "row \(index)")
        }
    }
}
