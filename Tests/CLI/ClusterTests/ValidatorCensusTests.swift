import StarlingFiles
import Testing

@testable import StarlingCluster
@testable import StarlingLabCommands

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
                name: "node\(index + 1)", state: state == "r" ? .removed : .up, rpc: "",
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

    @Test func aRemovalLeavesTheQuorumOfACustomConsensus() throws {
        let nodes = (0..<6).map {
            ControlReply.Node(name: "node\($0 + 1)", state: .up, rpc: "", height: 9, validator: "\($0)")
        }
        let census = ValidatorCensus(
            status: ControlReply(folder: "", nodes: nodes, consensus: "fast"),
            quorum: ValidatorQuorum(
                ConsensusName(title: "fast"), validators: nodes.compactMap(\.validator), reported: 5))
        try census.checkRemoval(of: ["node1"], skipsVote: true)
        let error = #expect(throws: ClusterError.self) {
            try census.checkRemoval(of: ["node1", "node2"], skipsVote: true)
        }
        #expect(error?.description.contains("5 of 6 validators, with 4 available") == true)
    }

    @Test func theSummaryFollowsVotesRatherThanKeys() {
        let nodes = [NodeState.up, .stopped, .up, .removed].enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: $1, rpc: "", validator: "\($0)")
        }
        var census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes, consensus: "qbft"))
        #expect(census.validatorIndices == nil && census.summary.contains("unknown"))
        census.quorum = ValidatorQuorum(.qbft, validators: ["0", "1", "3"])
        #expect(census.summary == "Validators: node1-2, and 1 without a node here (QBFT needs 2 of 3)")
        census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes, consensus: "pos"))
        #expect(census.summary == "Validators: node1-3")
        census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes, consensus: "custom"))
        #expect(census.validatorIndices == nil)
    }

    @Test func whatAllNodesShareBelongsToTheNetwork() throws {
        var options = ClusterOptions(executable: "/bin/true")
        options.nodes = 3
        var record = try ClusterRecord(options)
        record[node: 0].isRemoved = true
        record[node: 1].options = ["--override.amsterdam", "5", "--cache=9"]
        record[node: 2].options = ["--override.amsterdam=5"]
        for node in 1...2 { record[node: node].executable = "/bin/false" }
        var own = NodeSettings()
        own.options = ["--sync=snap"]
        let added = record.sharedSettings.applied(to: own)
        #expect(added.options == ["--override.amsterdam=5", "--sync=snap"])
        #expect(added.executable == "/bin/false")
        #expect(record.sharedSettings.notes(for: own).last?.hasPrefix("lacks --cache,") == true)
        #expect(record.withPresentNodes.nodes == 2)
        options.nodeOptions = ["--override.amsterdam", "5"]
        try record.check(options, folder: "")
        options.nodeOptions = ["--override.amsterdam", "6"]
        #expect(throws: ClusterError.self) { try record.check(options, folder: "") }
    }

    @Test func aResumedClusterRefusesAnExecutableThatNoNodeWouldRun() throws {
        var options = ClusterOptions(executable: "/bin/true")
        options.nodes = 2
        options.describeRun(executable: "/bin/true", regions: nil)
        var record = try ClusterRecord(options)
        record.runOptions = [:]
        record[node: 0].executable = "/bin/sh"
        try record.check(options, folder: "kept")

        record[node: 1].executable = "/bin/sh"
        let error = #expect(throws: ClusterError.self) { try record.check(options, folder: "kept") }
        #expect(error?.description.hasPrefix("--executable: each node in kept has a binary of its own") == true)

        // It replaces a binary that has been deleted, and the command line of the last run stays valid.
        var repeated = record
        repeated.runOptions = options.runOptions
        try repeated.check(options, folder: "kept")
        record[node: 1].executable = "/nowhere/starling"
        try record.check(options, folder: "kept")
    }

    @Test func proofOfStakeKeepsTwoThirdsOnline() {
        let nodes = [UInt64(9), 9, nil].enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: .up, rpc: "", height: $1, validator: "\($0)")
        }
        let census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes, consensus: "pos"))
        let error = #expect(throws: ClusterError.self) { try census.checkRemoval(of: ["node1"], skipsVote: true) }
        #expect(error?.description.contains("finality would stall") == true)
    }

    /// Each node has block 1 (y), has pruned it (n), or is stopped (s). The first one is to be removed.
    @Test(arguments: [("yy", true), ("sy", true), ("nn", true), ("yn", false), ("sn", false), ("yns", false)])
    func aRemovalKeepsTheOldBlocks(_ states: String, isAllowed: Bool) async {
        let nodes = states.enumerated().map {
            ControlReply.Node(name: "node\($0 + 1)", state: .up, rpc: String($1), height: $1 == "s" ? nil : 200)
        }
        let census = ValidatorCensus(status: ControlReply(folder: "", nodes: nodes))
        let result: Void? = try? await census.checkHistory(without: ["node1"]) { ["y": true, "n": false][$0.rpc] }
        #expect((result != nil) == isAllowed)
    }

    @Test func onlyACurrentNodeIsACopyOfAWipedChain() {
        #expect(ChainCopies(heads: [nil, 3, 998]).areNear([7, 1_000]) && ChainCopies(heads: [nil]).areNear([0]))
        #expect(!ChainCopies(heads: [nil, 0, 3, 10]).areNear([7, 1_000]) && !ChainCopies(heads: [0]).areNear([1]))
        #expect(!ChainCopies(heads: [9]).areNear([nil]) && !ChainCopies(heads: []).areNear([0]))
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
            ControlReply.Node(name: "node\($0 + 1)", state: .up, rpc: "", height: $1, validator: "\($0)")
        }
        var status = ControlReply(folder: "", nodes: nodes, consensus: "pos")
        status.setHeads([nil, 9])
        let census = ValidatorCensus(status: status)
        #expect(throws: ClusterError.self) { try census.checkRemoval(of: ["node1"], skipsVote: false) }
        try census.checkRemoval(of: ["node1"], skipsVote: true)
    }
}
