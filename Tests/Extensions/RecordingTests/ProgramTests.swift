import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthRuntime
import StarlingJSONRPC
import StarlingNodeCore
import StarlingPrimitives
import StarlingStorage
import StarlingTestChains
import StarlingTestIO
import Testing

@testable import StarlingCluster
@testable import StarlingCommandSupport
@testable import StarlingLabCommands
@testable import StarlingNodeCommands
@testable import StarlingToolCommands

@Suite("Whole nodes in processes, on RocksDB", .timeLimit(.minutes(3)))
final class ProgramTests: Sendable {
    private let desk = Desk()

    private func start(_ arguments: [String]) throws -> (process: TestProcess, output: () throws -> String) {
        let path = "\(desk.folder)/\(UUID()).log"
        let process = try TestProcess([TestProcess.built("starling")] + arguments, output: .file(path))
        return (process, { try String(contentsOfFile: path, encoding: .utf8) })
    }

    private func expect(_ arguments: [String], _ status: Int32, _ words: String...) async throws {
        let (process, output) = try start(arguments)
        let actual = try await process.exitStatus()
        let text = try output()
        #expect(
            actual == status && words.allSatisfy { text.contains($0) },
            "\(arguments): \(text.suffix(1000))")
    }

    /// Runs a signer until it has put a transaction from JSON-RPC into a block.
    private func seal(_ nonce: UInt64, _ options: [String], endingBy signal: Int32) async throws -> String {
        var random: SystemRandomNumberGenerator = .init()
        let ports: [UInt16] = try PortPlan(
            nodes: 2, base: nil, rpcBase: nil, kept: nil, random: &random, probe: FreePorts.probe
        ).p2p
        let place = [
            "--datadir", desk.folder, "--addr", "127.0.0.1", "--port", "\(ports[0])", "--http.port", "\(ports[1])",
        ]
        let (node, log) = try start(["node", "--record", "record"] + place + options)
        func line(with text: String) async throws -> Substring {
            while true {
                let log = try log()
                if let line = log.split(separator: "\n").first(where: { $0.contains(text) }) { return line }
                try #require(node.isRunning, "\(log)")
                try await Task.sleep(for: .milliseconds(50))
            }
        }
        _ = try await line(with: "JSON-RPC http")
        let client = RPCClient(url: try #require(URL(string: "http://127.0.0.1:\(ports[1])")))
        _ = try await client.call(
            "eth_sendRawTransaction", ["0x" + Hex.encode(PooledTransaction(Fixture.transfer(nonce)).encoded)])
        let head = try await line(with: "gas 21000")
        node.signal(signal)
        _ = try await node.exitStatus()
        return String(head.drop { $0 != " " })
    }

    @Test(arguments: ["clique", "qbft"])
    func aSignerThatIsKilledAndStartedAgain(consensus: String) async throws {
        let (genesis, key, other) = (desk.folder + "/genesis.json", desk.folder + "/key", desk.folder + "/other")
        try KeyFile.write(Desk.key, to: key)
        try KeyFile.write(DevAccounts.nodeKey(1), to: other)
        try await expect(
            [
                "genesis", "new", "--consensus", consensus, "--block-time", "1", "--validators",
                "\(Desk.key.publicKey.address)", "--chain-id", "13370",
                "--alloc", "\(Fixture.address(0))=1000000000000000000", "--output", genesis,
            ], 0)
        let options = ["--genesis", genesis, "--nodekey", key, "--mine"]
        let first = try await seal(0, options, endingBy: SIGKILL)
        let second = try await seal(1, options + ["--record-keys"], endingBy: SIGTERM)
        for path in [genesis, desk.folder + "/chain"] { try FileManager.default.removeItem(atPath: path) }
        try await expect(["replay", desk.path, "--check", "no-reorg", "--break", "2"], 0, second, "shut down cleanly")
        try await expect(["replay", desk.path, "--trace", "--until", "2"], 0, "1 +0.000 opening", "\n2 steps")
        try await expect(["replay", desk.path + ".1"], 1, "with --nodekey FILE")
        try await expect(["replay", desk.path + ".1", "--nodekey", other], 1, "match the recorded key")
        try await expect(["replay", desk.path + ".1", "--nodekey", key], 0, first, "was killed")
    }

    @Test(arguments: [
        (["--record", "a", "--executor", "b"], "--executor"),
        (["--record", "a", "--blob-verifier", "b"], "--blob-verifier"),
        (["--record-keys"], "needs --record"), (["--record-limit", "0"], "must be 1"),
        (["--record", ""], "name of a file"),
    ])
    func optionsAreRefusedByName(options: [String], words: String) throws {
        let error = try #require(throws: (any Error).self) { try NodeCommand.parse(options) }
        #expect(NodeCommand.message(for: error).contains(words))
    }

    @Test func eachCheckHasItsEvents() {
        func broken(_ event: EthNodeEvent) -> [ReplayCheck] {
            ReplayCheck.allCases.filter { $0.breach(by: .capability(EthNode.eventName, event)) != nil }
        }
        let head = ChainHead(hash: .zero, header: Genesis.devnet().header(stateRoot: .zero), totalDifficulty: 1)
        #expect(broken(.newHead(head, dropped: 0)).isEmpty)
        #expect(broken(.newHead(head, dropped: 1)) == [.noReorganization])
        #expect(broken(.blockRejected(number: 1, hash: .zero, why: "")) == [.noRefusedBlock])
        #expect(broken(.failed("")) == [.noFailure])
        let key = Desk.key.publicKey
        let peer = Peer(
            connection: ConnectionID(rawValue: 1), id: key.nodeID, publicKey: key, isInbound: true, clientID: "",
            endpoint: Endpoint(ip: .loopback, port: 1))
        #expect(ReplayCheck.allCases.filter { $0.breach(by: .offence(peer, .spam)) != nil } == [.noOffence])
    }
}
