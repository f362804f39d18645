import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingPrimitives
import StarlingTestIO
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingNodeCommands
@testable import StarlingToolCommands

extension ClusterControlTests {
    /// Runs `starling` to its end, and returns its exit status and its output lines.
    static func starling(_ arguments: String...) throws -> (status: Int32, lines: [String]) {
        let (status, text) = try TestProcess.run([LocalClusterTests.executable] + arguments)
        return (status, text.split(separator: "\n").map(String.init))
    }

    @Test(arguments: ["clique", "qbft"])
    func aVoteAddsAValidatorAndEveryNodeLogsIt(consensus: String) async throws {
        let cluster = try await Running(2) {
            ($0.signers, $0.consensus, $0.plugins) = (1, consensus, Program.plugins)
            $0.nodeOptions = ["--http.api", Program.namespaces.joined(separator: ",")]
        }
        try await cluster.until(living: [0, 1]) { $0.allSatisfy { $0.peers == 1 } }
        let (rpc, new) = (try cluster.nodes[0].rpc, DevAccounts.address(1).checksummed)
        let listed = try Self.starling("validators", "--rpc", rpc).lines
        #expect(listed.count == 4 && listed.first == "1 validator (\(consensus))", "\(listed)")

        let pending = try Self.starling("validators", "remove", new, "--rpc", rpc).lines
        #expect(pending.last == "  remove  \(new)  not a validator")
        let discarded = try Self.starling("validators", "discard", new, "--rpc", rpc, "--json").lines
        #expect(discarded.last?.hasSuffix(#""pendingVotes":{}}"#) == true, "\(discarded)")

        let added = try Self.starling("validators", "add", new, "--rpc", rpc)
        try #require(added.status == 0)
        #expect(added.lines.first?.contains("the quorum is 2 of 2 validators, and 1 of them") == true, "\(added.lines)")
        func logs() -> [String] {
            (1...2).map { (try? String(contentsOfFile: "\(cluster.folder)/node\($0).log", encoding: .utf8)) ?? "" }
        }
        try await cluster.until(living: [0, 1]) { _ in logs().allSatisfy { $0.contains("added \(new); 2 validators") } }
        #expect(try Self.starling("validators", "--rpc", rpc).lines.contains("  \(new)"))
        #expect(logs().contains { $0.contains("connected (inbound)") })
        #expect(await cluster.end() == nil)
    }
}

@Suite("Validator set changes and votes")
struct ValidatorsCommandTests {
    @Test func aNodeLogsItsOwnAdmissionAndRemoval() {
        let (one, two) = (DevAccounts.address(0), DevAccounts.address(1))
        #expect(ValidatorSetWatch.text(from: [one], to: [one], at: 7, own: one) == nil)
        #expect(
            ValidatorSetWatch.text(from: [one], to: [one, two], at: 7, own: two)
                == "validator set changed as of block 7: added \(two.checksummed); 2 validators; this node is now a validator"
        )
        #expect(
            ValidatorSetWatch.text(from: [one, two], to: [one], at: 7, own: two)?
                .hasSuffix("removed \(two.checksummed); 1 validator; this node is no longer a validator") == true)
    }

    @Test(arguments: ["0x12", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD"])
    func aMistypedAddressIsRefused(address: String) {
        #expect(throws: (any Error).self) { try ValidatorsCommand.Add.parse([address]) }
        #expect(throws: Never.self) { try ValidatorsCommand.Add.parse(["0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"]) }
    }

    @Test func aVoteThatEndangersTheQuorumHasAWarning() {
        func mayHalt(_ changes: [Int: Bool], of count: Int, running: Int, isClique: Bool = false) -> Bool? {
            let all = (0..<9).map { DevAccounts.address($0) }
            return VoteRisk(
                changes: Dictionary(uniqueKeysWithValues: changes.map { (all[$0.key], $0.value) }),
                validators: Set(all.prefix(count)), active: Set(all.prefix(running)), isClique: isClique)?.mayHalt
        }
        #expect(mayHalt([8: true], of: 4, running: 3) == true && mayHalt([8: true], of: 4, running: 4) == false)
        #expect(mayHalt([8: true], of: 7, running: 7) == nil && mayHalt([0: true], of: 4, running: 3) == nil)
        #expect(mayHalt([0: false], of: 3, running: 2) == true && mayHalt([2: false], of: 3, running: 2) == nil)
        #expect(mayHalt([3: false, 8: true], of: 4, running: 3) == true, "the addition may pass first")
        #expect(mayHalt([8: true], of: 4, running: 4, isClique: true) == nil)
        #expect(mayHalt([8: true], of: 3, running: 2, isClique: true) == true)
    }

    @Test func theTallyAndAbsentValidatorsAreListed() {
        let subject = DevAccounts.address(5)
        let text = ValidatorsCommand.text(
            "qbft", validators: (0..<4).map { .string("\(DevAccounts.address($0))") }, absent: [DevAccounts.address(2)],
            next: 8,
            tallies: [.init(address: subject, adds: true, voters: [DevAccounts.address(0)])], votes: [:])
        #expect(text.contains("block is 8.\nVotes in the chain\n  add     \(subject.checksummed)  1 of 3 needed votes"))
        let marked = text.split(separator: "\n").filter { $0.hasSuffix("absent") }
        #expect(marked == ["  \(DevAccounts.address(2).checksummed)  absent"])
    }
}
