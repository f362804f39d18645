import Files
import Testing

@testable import Cluster
@testable import Commands

@Suite("Checks before a membership change")
struct ValidatorCensusTests {
    /// The validators are up (u), stopped (s), or were removed with --force (r). The first one is to be removed.
    @Test(arguments: [
        ("uuuu", true, ""), ("uuus", false, ""), ("suuu", true, ""), ("ssuu", true, ""),
        ("uur", false, "2 of 2 validators, with 1 available"), ("uuus", true, "bring back node4"),
        ("suur", true, "the chain would halt"), ("uuss", false, "too few validators"), ("us", true, "only copy"),
        ("ur", true, "no validator"),
    ])
    func aRemovalLeavesAQuorum(_ states: String, skipsVote: Bool, refusal: String) {
        let nodes = states.enumerated().map { index, state in
            ControlReply.Node(
                name: "node\(index + 1)", state: state == "r" ? "removed" : "up", rpc: "",
                height: state == "u" ? 9 : nil, validator: "\(index)")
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
