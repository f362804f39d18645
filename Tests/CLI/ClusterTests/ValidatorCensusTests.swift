import Files
import Testing

@testable import Cluster
@testable import Commands

@Suite("Checks before a membership change")
struct ValidatorCensusTests {
    /// The validators are up (u), behind (b), stopped (s), or were removed with --force (r). The first one is to be removed.
    @Test(arguments: [
        ("uuuu", true, ""), ("uuus", false, ""), ("suuu", true, ""), ("ssuu", true, ""),
        ("uur", false, "2 of 2 validators, with 1 available"), ("uuus", true, "bring back node4"),
        ("suur", true, "the chain would halt"), ("uuss", false, "too few validators"), ("us", true, "only copy"),
        ("ur", true, "no validator"), ("uub", false, "bring back node3"),
    ])
    func aRemovalLeavesAQuorum(_ states: String, skipsVote: Bool, refusal: String) {
        let nodes = states.enumerated().map { index, state in
            ControlReply.Node(
                name: "node\(index + 1)", state: state == "r" ? "removed" : "up", rpc: "",
                height: ["u": 9, "b": 1][state], condition: state == "b" ? "behind" : nil, validator: "\(index)")
        }
        let census = ValidatorCensus(
            status: ControlReply(folder: "", nodes: nodes, consensus: "qbft"),
            quorum: ValidatorQuorum(.qbft, validators: nodes.compactMap(\.validator)))
        do {
            try census.checkRemoval(of: ["node1"], skipsVote: skipsVote)
            #expect(refusal.isEmpty)
        } catch {
            #expect(!refusal.isEmpty && error.description.contains(refusal), "\(error)")
        }
    }

    @Test func proofOfStakeKeepsTwoThirdsOnline() {
        let nodes = [UInt64(9), 9, nil].enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: "up", rpc: "", height: $1, validator: "\($0)")
        }
        let census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes, consensus: "pos"))
        let error = #expect(throws: ClusterError.self) { try census.checkRemoval(of: ["node1"], skipsVote: true) }
        #expect(error?.description.contains("finality would stall") == true)
    }

    /// Each node has block 1 (y), has pruned it (n), or is stopped (s). The first one is to be removed.
    @Test(arguments: [("yy", true), ("sy", true), ("nn", true), ("yn", false), ("sn", false), ("yns", false)])
    func aRemovalKeepsTheOldBlocks(_ states: String, isAllowed: Bool) async {
        let nodes = states.enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: "up", rpc: String($1), height: $1 == "s" ? nil : 200)
        }
        let census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes))
        let result: Void? = try? await census.checkHistory(without: ["node1"]) { ["y": true, "n": false][$0.rpc] }
        #expect((result != nil) == isAllowed)
    }

    @Test func relativePathsAreTheCallers() {
        let path = UserPath("a").absolute
        let given = [
            "--allowlist", "a", "--password=a", "--application", "x@a", "--record", "a", "--ipcpath=a", "--cache", "9",
        ]
        #expect(
            PassedNodeOptions(arguments: given).withAbsolutePaths() == [
                "--allowlist", path, "--password=" + path, "--application", "x@" + path,
            ] + given[5...])
    }

    @Test func aNodeWithAnUnknownHeadMayHaveTheOnlyCopy() throws {
        let nodes = [nil, UInt64(9)].enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: "up", rpc: "", height: $1, validator: "\($0)")
        }
        var status = ControlReply(folder: "", nodes: nodes, consensus: "pos")
        status.setHeads([nil, 9])
        let census = ValidatorCensus(status: status)
        #expect(throws: ClusterError.self) { try census.checkRemoval(of: ["node1"], skipsVote: false) }
        try census.checkRemoval(of: ["node1"], skipsVote: true)
    }
}
