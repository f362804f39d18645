import ArgumentParser
import Chain
import EthCrypto
import Foundation
import Networks
import Primitives
import Testing

@testable import Cluster
@testable import Commands

extension ClusterControlTests {
    /// Runs `starling` to its end, and returns its exit status and its output lines.
    static func starling(_ arguments: String...) throws -> (status: Int32, lines: [String]) {
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: LocalClusterTests.executable)
        (process.arguments, process.standardOutput, process.standardError) = (arguments, output, output)
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        return (process.terminationStatus, text.split(separator: "\n").map(String.init))
    }

    @Test(arguments: ["clique", "qbft"])
    func aVoteAddsAValidatorAndEveryNodeLogsIt(consensus: String) async throws {
        let cluster = try await Running(2) {
            ($0.signers, $0.consensus, $0.plugins) = (1, consensus, StarlingProgram.plugins)
            $0.nodeOptions = ["--http.api", StarlingProgram.namespaces.joined(separator: ",")]
        }
        try await cluster.until(living: [0, 1]) { $0.allSatisfy { $0.peers == 1 } }
        let (rpc, new) = (try cluster.nodes[0].rpc, DevAccounts.address(1).checksummed)
        let listed = try Self.starling("validators", "--rpc", rpc).lines
        #expect(listed.count == 3 && listed.first == "1 validator (\(consensus))", "\(listed)")

        let pending = try Self.starling("validators", "remove", new, "--rpc", rpc).lines
        #expect(pending.last == "  remove  \(new)  not a validator")
        let discarded = try Self.starling("validators", "discard", new, "--rpc", rpc, "--json").lines
        #expect(discarded.last?.hasSuffix(#""pendingVotes":{}}"#) == true, "\(discarded)")

        try #require(try Self.starling("validators", "add", new, "--rpc", rpc).status == 0)
        func logs() -> [String] {
            (1...2).map { (try? String(contentsOfFile: "\(cluster.folder.path)/node\($0).log", encoding: .utf8)) ?? "" }
        }
        try await cluster.until(living: [0, 1]) { _ in logs().allSatisfy { $0.contains("added \(new); 2 validators") } }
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
}
