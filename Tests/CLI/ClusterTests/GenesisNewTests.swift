import Foundation
import StarlingEthRuntime
import StarlingTestIO
import Testing

@testable import StarlingCluster

/// `starling genesis new`: what it writes is what a node takes, and nonsense is refused.
@Suite("A genesis of one's own", .timeLimit(.minutes(3)))
struct GenesisNewTests {
    private static let signer = "0x00000000000000000000000000000000000000Aa"
    private static let other = "0x00000000000000000000000000000000000000bb"

    private func starling(_ words: [String]) throws -> (status: Int32, output: String) {
        try TestProcess.run([LocalClusterTests.executable] + words)
    }

    @Test func whatIsWrittenIsTaken() throws {
        let temporary = TemporaryDirectory()
        let path = temporary.path("genesis.json")
        let words = [
            "genesis", "new", "--validators", "\(Self.other), \(Self.signer)", "--block-time", "7", "--chain-id",
            "424242",
            "--alloc", "\(Self.other)=1000000000000000000", "--alloc", "\(Self.signer)=0x10", "--output", path,
        ]
        let written = try starling(words)
        #expect(written.status == 0, "\(written.output)")
        let hash = try #require(written.output.split(whereSeparator: \.isWhitespace).last)
        // The hash that was printed is the one that a node has.
        let read = try starling(["genesis", "hash", path])
        #expect(read.status == 0 && read.output.contains(hash), "\(read.output)")

        let json = try #require(
            JSONSerialization.jsonObject(with: Data(contentsOf: URL(fileURLWithPath: path))) as? [String: Any])
        let config = try #require(json["config"] as? [String: Any])
        #expect(config["chainId"] as? Int == 424_242)
        #expect((config["clique"] as? [String: Any])?["period"] as? Int == 7)
        // Vanity, the signers in order, room for a seal (EIP-225).
        let extra = try #require(json["extraData"] as? String)
        let signers = (Self.signer + Self.other.dropFirst(2)).dropFirst(2).lowercased()
        #expect(extra.dropFirst(2 + 64) == signers + String(repeating: "0", count: 130))
        #expect((json["alloc"] as? [String: Any])?.count == 2)

        let validators = try starling(
            ["genesis", "new", "--consensus", "qbft"] + words[2...].filter { $0 != path }.dropLast())
        #expect(validators.status == 0 && validators.output.contains(#""qbft": {"blockperiodseconds": 7"#))

        // A file that is there stays.
        let again = try starling(words)
        #expect(again.status == 1 && again.output.contains("exists already"), "\(again.output)")
        #expect(try starling(["genesis", "hash", path]).output == read.output)
    }

    /// Contracts of today's compilers need the newest rules; other clients of Clique know older ones.
    @Test func theForkIsChosen() throws {
        let words = ["genesis", "new", "--validators", Self.signer]
        #expect(try starling(words).output.contains(#""osakaTime": 0"#))
        #expect(try starling(words + ["--gas-limit", "65536"]).output.contains(#""gasLimit": "0x10000""#))
        let older = try starling(words + ["--fork", "london"])
        #expect(older.output.contains(#""londonBlock": 0"#) && !older.output.contains("Time\""), "\(older.output)")
    }

    /// A devnet that has begun with other rules, as those of earlier releases, goes on with them.
    @Test func aDevnetKeepsItsRules() async throws {
        let directory = TemporaryDirectory()
        let folder = directory.path
        let ports = try FreePorts.find(2)
        func run(_ options: [String], until text: String) async throws {
            let process = try NodeProcess(
                executable: LocalClusterTests.executable,
                arguments: [
                    "node", "--datadir", folder, "--port", "\(ports[0])", "--http.port", "\(ports[1])",
                    "--until-stdin-closes",
                ] + options, log: folder + "/log")
            defer { process.kill() }
            while try !String(contentsOfFile: folder + "/log", encoding: .utf8).contains(text) {
                try #require(process.termination == nil)
                await Task.yield()
            }
        }
        try await run(["--fork", "london"], until: "sealed 1 ")
        try await run([], until: "sealed 2 ")
        let refused = try starling(["node", "--datadir", folder, "--fork", "osaka"])
        #expect(refused.status != 0 && refused.output.contains("was created with london"))
    }

    @Test(arguments: [
        (["--validators", ""], "name at least one address"), (["--validators", " , "], "name at least one address"),
        (["--validators", "0x12"], "'0x12' is not an address"),
        (["--validators", "\(signer) \(other)x"], "is not an address"),
        (["--validators", "\(signer),\(signer.lowercased())"], "is given twice"),
        (["--validators", "0x" + String(repeating: "0", count: 40)], "has no key"),
        (["--validators", signer, "--chain-id", "0"], "--chain-id: choose a number from 1"),
        (["--validators", signer, "--chain-id", "18446744073709551615"], "--chain-id: choose a number from 1"),
        (["--validators", signer, "--block-time", "4294967296"], "--block-time"),
        (["--validators", signer, "--block-time", "-1"], "--block-time"),
        (["--validators", signer, "--block-time", "0", "--consensus", "qbft"], "isn't possible with qbft"),
        (["--validators", signer, "--consensus", "paxos"], "this binary supports clique, qbft"),
        (["--validators", signer, "--fork", "paris"], "use byzantium, constantinople"),
        (["--validators", signer, "--alloc", signer], "use ADDRESS=WEI"),
        (["--validators", signer, "--alloc", "\(signer)=1.5"], "use ADDRESS=WEI"),
        (["--validators", signer, "--alloc", "\(signer)="], "use ADDRESS=WEI"),
        (["--validators", signer, "--alloc", "\(signer)=0x1" + String(repeating: "0", count: 64)], "use ADDRESS=WEI"),
        (["--validators", signer, "--alloc", "me=1"], "'me' is not an address"),
        (["--validators", signer, "--alloc", "\(signer)=1", "--alloc", "\(signer.lowercased())=2"], "is given twice"),
        (["--validators", signer, "--output", "/nowhere/genesis.json"], "/nowhere/genesis.json can't be written"),
    ])
    func nonsenseIsRefused(_ options: [String], _ expected: String) throws {
        let answer = try starling(["genesis", "new"] + options)
        #expect(answer.status != 0 && answer.output.contains(expected), "\(answer.output)")
    }

    @Test func theDefaultChainIDBelongsToTheValidators() throws {
        func chainID(_ words: String...) throws -> Int {
            let output = try starling(["genesis", "new"] + words).output
            return try #require(output.firstMatch(of: /"chainId": (\d+)/).flatMap { Int($0.1) })
        }
        let both = try chainID("--validators", "\(Self.signer),\(Self.other)")
        #expect(try chainID("--validators", "\(Self.other),\(Self.signer)") == both)
        let ids = try [
            both, chainID("--validators", Self.signer), chainID("--consensus", "pos"), chainID("--consensus", "pos"),
        ]
        #expect(Set(ids).count == 4 && ids.allSatisfy { $0 >= 1_000_000_000 && 2 * $0 + 36 <= UInt32.max })
    }
}
