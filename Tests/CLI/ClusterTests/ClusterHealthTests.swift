import Foundation
import StarlingFaults
import StarlingLab
import Testing

@testable import StarlingCluster

@Suite("Stalls and node conditions of a cluster")
struct ClusterHealthTests {
    private static let start = Date(timeIntervalSince1970: 0)
    private static let addresses = ["0xa", "0xb", "0xc", "0xd"]
    private static let partition = Disruption("split", .partition, [[2, 3]])

    private func head(_ number: UInt64, timestamp: UInt64) -> PolledStatus {
        PolledStatus(
            number: number, hash: "", peers: 3, pending: 0, queued: 0, isSyncing: false, arrivals: [:],
            timestamp: timestamp)
    }

    /// Assesses four validators some seconds after block 8. A node without a height is stopped.
    private func assess(
        _ consensus: ConsensusName = .qbft, after seconds: Double, heights: [UInt64?] = [8, 8, 8, 8],
        peers: [Int] = [3, 3, 3, 3], links: Connectivity = Connectivity(), quorum: ValidatorQuorum? = nil,
        absence: StatusTable.Row.Level = .away, waiting: Set<Int> = []
    ) -> ClusterHealth.Assessment {
        var health = ClusterHealth(consensus: consensus, blockTime: 2, addresses: Self.addresses)
        health.progress.observe([head(8, timestamp: 16)], at: Self.start)
        let rows = heights.indices.map { index in
            var row = StatusTable.Row(name: Roster.name(index), level: .up, state: .up, port: 1)
            (row.height, row.peers) = (heights[index], peers[index])
            row.isWaitingToSign = waiting.contains(index)
            if row.height == nil { (row.level, row.state) = (absence, absence == .away ? .stopped : .starting) }
            return row
        }
        return health.assess(rows, quorum: quorum, links, Roster(nodes: 4, signers: 4), at: Self.start + seconds)
    }

    @Test func aPartitionWithoutQuorumIsAStallAndNoNodeIsUp() {
        let found = assess(after: 70, links: Connectivity(faults: [Self.partition]))
        let cause =
            "QBFT needs 3 of 4 validators, but only 2 can reach each other (\(Self.partition.text(Roster(nodes: 4, signers: 4))))"
        #expect(found.stall == ChainStall(height: 8, seconds: 70, cause: cause))
        #expect(found.rows.map(\.label) == ["stalled", "stalled", "cut off", "cut off"])
        #expect(found.components == [[0, 1], [2, 3]])
    }

    @Test func theTerminalLeadsWithTheStall() {
        let found = assess(after: 70, links: Connectivity(faults: [Self.partition]))
        for height in [2, 4, 8, 24] {
            let table = StatusTable(rows: found.rows, size: .init(width: 80, height: height), stall: found.stall)
            #expect(table.lines[0].hasPrefix("Chain stalled at block 8 for 70 s: QBFT needs 3 of 4 validators"))
            #expect(table.lines.count < height && table.lines.allSatisfy { $0.count <= 80 })
            #expect(table.logLine.hasPrefix("Chain stalled") && table.logLine.contains("2 stalled, 2 cut off"))
        }
    }

    @Test func stoppedValidatorsAreNamed() {
        #expect(
            assess(.clique, after: 10, heights: [8, 8, nil, nil]).stall?.cause
                == "Clique needs 3 of 4 signers, but only 2 are running (node3-4 stopped)")
        let none = assess(after: 10, heights: [nil, nil, nil, nil]).stall
        #expect(none?.height == 8 && none?.cause.contains("none is running (node1-4 stopped)") == true)
    }

    @Test func validatorsThatMayNotSignAreNamed() {
        #expect(
            assess(after: 10, waiting: [0, 1]).stall?.cause
                == "4 of 4 validators are running and connected (node1-2 waiting to sign, see /health)")
    }

    @Test func theQuorumFollowsVotes() {
        let grown = ValidatorQuorum(.qbft, validators: ["0xA", "0xB", "0xC", "0xD", "0xE", "0xF", "0x1"])
        #expect(assess(after: 10, quorum: grown).stall?.cause == "QBFT needs 5 of 7 validators, but only 4 are running")
    }

    @Test func aQuorumThatIsPresentIsNotBlamed() {
        let quorum = ValidatorQuorum(.qbft, validators: Self.addresses, round: 3)
        #expect(
            assess(after: 10, quorum: quorum).stall?.cause
                .hasPrefix("4 of 4 validators are running and connected, and QBFT is in round 3") == true)
        #expect(assess(.other("pow"), after: 20, heights: [8, nil, nil, nil]).stall?.cause.contains("needs") == false)
    }

    @Test func aLateBlockIsNoStall() {
        #expect(assess(after: 9).stall == nil && assess(after: 9).rows.allSatisfy { $0.label == "up" })
        #expect(assess(.other("pow"), after: 19).stall == nil)
    }

    @Test func nodesThatLagOrAreCutOffAreNotUp() {
        #expect(
            assess(after: 1, heights: [8, 6, 5, 8], peers: [2, 2, 2, 0]).rows.map(\.label)
                == ["up", "up", "behind", "no peers"])
        let isolated = Connectivity(faults: [Disruption("alone", .isolate, [[0]], isOneWay: true)])
        #expect(assess(after: 1, links: isolated).rows.map(\.label) == ["cut off", "up", "up", "up"])
    }

    @Test func aNodeThatIsStillConnectingCutsNobodyOff() {
        let onlyFirst = ValidatorQuorum(.qbft, validators: ["0xa"])
        #expect(
            assess(after: 1, heights: [8, 9, 9, 9], peers: [0, 1, 2, 2], quorum: onlyFirst).rows.map(\.label)
                == ["no peers", "up", "up", "up"])
        let line = Connectivity(topology: [[1], [0, 2], [1, 3], [2]])
        #expect(
            assess(after: 1, peers: [1, 0, 2, 1], links: line).rows.map(\.label) == ["up", "no peers", "up", "up"])
        for (absence, label) in [(StatusTable.Row.Level.starting, "up"), (.away, "cut off")] {
            let found = assess(after: 1, heights: [8, nil, 8, 8], peers: [1, 0, 2, 1], links: line, absence: absence)
            #expect(found.rows[0].label == label)
        }
    }

    @Test func stoppedNodesSplitARing() {
        let ring = Connectivity(topology: [[1, 3], [0, 2], [1, 3], [0, 2]])
        #expect(ring.components(of: [0, 1, 2]) == [[0, 1, 2]])
        #expect(ring.components(of: [0, 2]) == [[0], [2]])
    }

    @Test func onlyANewBlockIsProgress() {
        var progress = ChainProgress()
        progress.observe([head(8, timestamp: 16)], at: Self.start)
        // A node that catches up produces nothing.
        progress.observe([head(8, timestamp: 16), head(5, timestamp: 10)], at: Self.start + 30)
        #expect(progress.secondsWithoutBlock(at: Self.start + 30) == 30)
        // A shorter fork grows after the node with the highest block has stopped.
        progress.observe([head(6, timestamp: 50)], at: Self.start + 40)
        #expect(progress.secondsWithoutBlock(at: Self.start + 41) == 1)
    }
}
