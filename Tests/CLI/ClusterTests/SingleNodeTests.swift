import Foundation
import StarlingEthRuntime
import StarlingGenesis
import StarlingJSONRPC
import StarlingNodeRPC
import StarlingTestIO
import Testing

@testable import StarlingCluster

/// The node as it is started by hand.
@Suite("A single process of a node", .serialized, .timeLimit(.minutes(2)))
struct SingleNodeTests {
    /// Runs `starling node` with these options until its log has a line with `text`.
    ///
    /// - Returns: the log until then.
    static func log(_ options: [String], in folder: TemporaryDirectory = .init(), until text: String) async throws
        -> String
    {
        let ports = try FreePorts.find(2)
        let process = try NodeProcess(
            executable: LocalClusterTests.executable,
            arguments: [
                "node", "--datadir", folder.path, "--port", "\(ports[0])", "--http.port", "\(ports[1])",
                "--until-stdin-closes",
            ] + options, log: folder.path + "/log")
        defer { process.kill() }
        while true {
            let log = (try? String(contentsOfFile: folder.path + "/log", encoding: .utf8)) ?? ""
            if log.contains(text) {
                // The database stays locked until the process has ended.
                process.kill()
                while process.termination == nil { await Task.yield() }
                return log
            }
            try #require(process.termination == nil, "\(log)")
            await Task.yield()
        }
    }

    /// Waits until the node responds to JSON-RPC.
    private func connect(to process: NodeProcess, port: UInt16, log: String) async throws -> RPCClient {
        let client = RPCClient(url: try #require(URL(string: "http://127.0.0.1:\(port)")))
        while (try? await client.call("eth_blockNumber")) == nil {
            try #require(process.termination == nil, "\((try? String(contentsOfFile: log, encoding: .utf8)) ?? "")")
            try await Task.sleep(for: .milliseconds(20))
        }
        return client
    }

    static let warning = "the validator keys of this network are public"

    /// Whoever reaches a node of the devnet can rewrite its chain.
    @Test func theDevnetListensOnLoopback() async throws {
        let log = try await Self.log([], until: "sealed 1 ")
        #expect(log.contains(Self.warning))
        #expect(log.contains("it listens on 127.0.0.1"))
    }

    @Test func theOperatorMaySayOtherwise() async throws {
        let open = try await Self.log(["--addr", "0.0.0.0"], until: "sealed 1 ")
        #expect(open.contains(Self.warning))
        #expect(open.contains("it listens on 0.0.0.0"))
        let closed = try await Self.log(["--addr", "127.0.0.1"], until: "sealed 1 ")
        #expect(!closed.contains(Self.warning))
    }

    @Test(arguments: [1, 2])
    func onlyTheSoleNodeOfAClusterNeedsNoPeers(_ count: Int) async throws {
        let temporary = TemporaryDirectory()
        let directory = temporary.path
        try NetworkDefinition.devnet().genesisJSON.write(toFile: directory + "/g", atomically: true, encoding: .utf8)
        let port = try FreePorts.find(1)[0]
        let process = try NodeProcess(
            executable: LocalClusterTests.executable,
            arguments: [
                "node", "--genesis", directory + "/g", "--datadir", directory, "--addr", "127.0.0.1", "--port", "0",
                "--http.port", "\(port)", "--cluster-member", "0/\(count)", "--until-stdin-closes",
            ], log: directory + "/log")
        defer { process.kill() }
        let client = try await connect(to: process, port: port, log: directory + "/log")
        let problems = try #require(try await client.call("starling_status").json["problems"]?.array)
        #expect(problems.contains("0 peers, at least 1 required") == (count > 1))
    }

    @Test(arguments: [false, true])
    func theStatusShowsThatARestoredValidatorWaits(isRestored: Bool) async throws {
        let directory = TemporaryDirectory()
        _ = try await Self.log([], in: directory, until: "sealed 1 ")
        if isRestored {
            for path in DataDirectory.signedHeights(in: directory.path) { unlink(path) }
            close(creat(directory.path("chain") + SignedHeightFiles.rollbackMarker, 0o644))
        }
        let log = directory.path("log")
        let port = try FreePorts.find(1)[0]
        let process = try NodeProcess(
            executable: LocalClusterTests.executable,
            arguments: [
                "node", "--datadir", directory.path, "--port", "0", "--http.port", "\(port)", "--until-stdin-closes",
            ], log: log)
        defer { process.kill() }
        let client = try await connect(to: process, port: port, log: log)
        #expect(await PolledStatus.take(client)?.isWaitingToSign == isRestored)
    }

    @Test func theDevNodeAppliesTheEVMTimeoutAndRequestSize() async throws {
        let directory = TemporaryDirectory()
        let log = directory.path("log")
        let port = try FreePorts.find(1)[0]
        let process = try NodeProcess(
            executable: LocalClusterTests.executable,
            arguments: [
                "dev", "--port", "\(port)", "--rpc.evmtimeout", "1ms", "--rpc.max-request-size", "8",
                "--until-stdin-closes",
            ], log: log)
        defer { process.kill() }
        let client = try await connect(to: process, port: port, log: log)
        // JUMPDEST, PUSH0, JUMP: an endless loop.
        let error = await #expect(throws: RPCClient.Failure.self) {
            try await client.call("eth_call", json: [["data": "0x5b5f56"]])
        }
        #expect(error?.description.contains("execution aborted (timeout = 1ms)") == true, "\(error?.description ?? "")")
        // The default limit is 5 MiB.
        _ = try await client.call("web3_sha3", json: [.string("0x" + String(repeating: "00", count: 3 << 20))])
    }
}
