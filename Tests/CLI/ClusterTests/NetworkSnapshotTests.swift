import Foundation
import StarlingFaults
import StarlingLab
import Testing

@testable import StarlingCluster

@Suite("The dashboard's snapshot of a cluster")
struct NetworkSnapshotTests {
    private static let ids = ["a": 0, "b": 1, "c": 2]

    private func row(_ name: String, _ height: UInt64?) -> StatusTable.Row {
        var row = StatusTable.Row(name: name, level: .up, state: height == nil ? .stopped : .up, port: 1)
        row.height = height
        return row
    }

    private func observation(
        peers: [String], _ arrivals: [String: PolledStatus.Arrival]
    ) -> Observations.Observation {
        let status = PolledStatus(
            number: 9, hash: "0x9", peers: peers.count, pending: 0, queued: 0, isSyncing: false, arrivals: arrivals)
        return .init(snapshot: status, taken: Date(), neighbourhood: Neighbourhood(peers: peers))
    }

    private func arrival(_ milliseconds: Double, from source: String?) -> PolledStatus.Arrival {
        .init(number: 9, milliseconds: milliseconds, isSealedHere: source == nil, source: source)
    }

    @Test("peers are indices, a stopped node has none, and propagation starts at the block's origin")
    func network() throws {
        let snapshot = NetworkSnapshot(
            [row("node1", 9), row("node2", 9), row("node3", nil)],
            [
                observation(peers: ["b", "stranger"], ["0x9": arrival(1005, from: "b")]),
                observation(peers: ["a"], ["0x9": arrival(1000, from: nil)]),
                // What it said before it was stopped.
                observation(peers: ["a"], ["0x9": arrival(1001, from: "a")]),
            ], ids: Self.ids)
        #expect(snapshot.nodes.map(\.peers) == [[1], [0], []] && snapshot.nodes.map(\.others) == [1, 0, 0])
        #expect(snapshot.nodes.map(\.isTimed) == [true, true, false])
        let block = try #require(snapshot.blocks.first)
        #expect(block.arrivals.map(\.node) == [1, 0] && block.arrivals.map(\.delayMs) == [0, 5])
        #expect(block.arrivals.map(\.from) == [nil, 1])
    }

    @Test("a block that several BFT validators complete is listed once, and measured from the first of them")
    func severalValidatorsCompleteABlock() throws {
        let arrivals = [arrival(1070, from: nil), arrival(1000, from: nil), arrival(1075, from: "a")].map {
            ["0x9": $0]
        }
        let snapshot = NetworkSnapshot(
            arrivals.map { _ in row("node", 9) }, arrivals.map { observation(peers: [], $0) },
            ids: Self.ids)
        #expect(snapshot.blocks.count == 1 && snapshot.forks.isEmpty)
        let block = try #require(snapshot.blocks.first)
        #expect(block.arrivals.map(\.node) == [1, 0, 2] && block.arrivals.map(\.delayMs) == [0, 70, 75])
        // The terminal shows the same delays.
        #expect((0..<3).map { Propagation(arrivals).figures(of: $0)?.last } == [70, nil, 75])
    }

    @Test("a node with a skewed clock has no propagation time, and competing blocks are a fork")
    func skewAndForks() {
        let arrivals = [
            ["0x9": arrival(1000, from: nil)], ["0x9": arrival(31_000, from: "a"), "0x8": arrival(31_000, from: nil)],
        ]
        let snapshot = NetworkSnapshot(
            arrivals.map { _ in row("node", 9) }, arrivals.map { observation(peers: [], $0) },
            ids: Self.ids,
            wrongClocks: [1])
        #expect(snapshot.blocks.map { $0.arrivals.map(\.node) } == [[0]])
        #expect(snapshot.nodes.map(\.isTimed) == [true, false])
        #expect(snapshot.forks == [NetworkSnapshot.Fork(number: 9, hashes: ["0x8", "0x9"])])
    }

    @Test("another client is listed, and blocks that arrive without gossip can compete")
    func guestAndTrackedBlocks() {
        let snapshot = NetworkSnapshot(
            [row("node1", 9), row("geth", 9)], [observation(peers: [], [:])], ids: Self.ids,
            tracked: [8: ["x"], 9: ["y", "z"]])
        #expect(snapshot.nodes.map(\.height) == [9, 9] && snapshot.nodes.map(\.isTimed) == [true, false])
        #expect(snapshot.forks == [NetworkSnapshot.Fork(number: 9, hashes: ["y", "z"])])
    }

    @Test("the fault history has a span for each occurrence, and drops only those that have ended")
    func faultHistory() {
        var history = FaultHistory()
        func observe(_ active: [String], at time: Int) {
            history.observe(active, at: Date(timeIntervalSince1970: Double(time)))
        }
        for (time, active) in [["a"], ["a", "b", "b"], ["b"], ["a", "b"]].enumerated() { observe(active, at: time) }
        let lasting = FaultHistory.Span(text: "b", start: 1)
        #expect(history.spans == [.init(text: "a", start: 0, end: 2), lasting, .init(text: "a", start: 3)])
        for time in 4..<300 { observe(["b", "\(time)"], at: time) }
        #expect(history.spans.count == FaultHistory.maxEnded + 2)
        for time in [300, 4000] { observe(["b"], at: time) }
        #expect(history.spans == [lasting])
    }

    @Test("faults are marked on the links and nodes that they affect")
    func faults() {
        let latest = [["b", "c"], ["a", "c"], ["a", "b"]].map { observation(peers: $0, [:]) }
        var snapshot = NetworkSnapshot(latest.map { _ in row("node", 9) }, latest, ids: Self.ids)
        let links = Connectivity(faults: [
            Disruption("split", .partition, [[2]]), Disruption("slow", .link(LinkFault(delay: 0.2)), [[0]]),
            Disruption("clock", .skew(-30), [[1]]),
        ])
        snapshot.markFaults(links, components: links.components(of: [0, 1, 2]))
        #expect(snapshot.nodes.map(\.side) == [0, 0, 1])
        #expect(snapshot.nodes.map(\.cutPeers) == [[2], [2], [0, 1]])
        #expect(snapshot.nodes.map(\.impairedPeers) == [[1], [0], []])
        #expect(snapshot.nodes.map(\.faults) == [[], ["clock -30 s"], []])
    }

    @Test("a busy node that hasn't named its peers has them nevertheless")
    func unnamedPeers() {
        let status = PolledStatus(
            number: 9, hash: "0x9", peers: 3, pending: 0, queued: 0, isSyncing: false, arrivals: [:])
        let latest = [nil, Neighbourhood(), Neighbourhood(peers: ["b"])].map {
            Observations.Observation(snapshot: status, taken: Date(), neighbourhood: $0)
        }
        let snapshot = NetworkSnapshot(latest.map { _ in row("node", 9) }, latest, ids: Self.ids)
        #expect(snapshot.nodes.map(\.others) == [3, 3, 2])
    }

    @Test("without a node that answers there is nothing to compare")
    func nobody() {
        let snapshot = NetworkSnapshot([row("node1", nil)], [nil], ids: Self.ids)
        #expect(snapshot.nodes.map(\.hash) == [nil] && snapshot.blocks.isEmpty)
    }
}
