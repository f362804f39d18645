import Chain
import Faults
import Files
import Foundation
import NodeRPC
import Primitives
package import Scenarios

/// Drives a `CombinationRun` with real node processes, in real time.
package struct ProcessCombination {
    private let layout: CombinationLayout
    private let executable: String
    private let probes: [CombinationProbe]
    private var processes: [Int: NodeProcess] = [:]
    /// For each node that has started, the number of bytes of its log that have been read.
    private var logOffsets: [Int] = []
    private var disruptions: [Disruption] = []
    private var failures: [String] = []

    package init(_ combination: Combination, executable: String) throws {
        let network = try CombinationNetwork(combination, start: UInt64(Date().timeIntervalSince1970))
        layout = try CombinationLayout(network)
        self.executable = executable
        probes = layout.nodes.compactMap { URL(string: $0.rpcURL) }.map {
            CombinationProbe($0, isQBFT: network.has(.qbft))
        }
    }

    /// The directory with the nodes' logs and data. The caller removes it.
    package var directory: String { layout.root }

    /// The number of nodes, blocks and transactions in the finished run, for reports.
    package private(set) var extent: String = ""

    /// Runs until the end, or until `stop` returns true for the violations so far. All processes have exited when it
    /// returns.
    package mutating func run(stop: ([CombinationViolation]) -> Bool) async -> [CombinationViolation] {
        var run = CombinationRun(layout.network, onProcesses: true)
        var elapsed = Duration.zero
        while !run.isOver, !stop(run.violations) {
            let now = ContinuousClock.now
            for action in run.step(await sample(), at: Int(elapsed.components.seconds)) where failures.isEmpty {
                do { try await perform(action) } catch { failures.append("\(error)") }
            }
            try? await Task.sleep(until: now + .seconds(1))
            // A slow step of this process, such as signing the backlog, must not count against the nodes.
            elapsed += min(ContinuousClock.now - now, .seconds(5))
        }
        for node in logOffsets.indices { await kill(node) }
        extent = run.extent
        return run.violations
    }

    private mutating func perform(_ action: CombinationRun.Action) async throws {
        switch action {
        case .start(let node):
            logOffsets.append(0)
            try await enforce(on: node)
        case .disrupt(let new):
            disruptions = new
            for node in logOffsets.indices { try await enforce(on: node) }
        case .submit(let transaction, let mayBeRefused):
            do {
                try await call(
                    layout.network.gateway, "eth_sendRawTransaction", [.string("0x" + Hex.encode(transaction.encoded))])
            } catch is RPCClient.Failure where mayBeRefused {
                return
            }
        case .vote(let node, let subject, let adds):
            try await call(node, layout.network.voteMethod, [.string("\(subject)"), .bool(adds)])
        case .setPeer(let node, let peer, let adds):
            try await call(node, adds ? "admin_addPeer" : "admin_removePeer", [.string(layout.nodes[peer].reference)])
        case .setBan(let node, let peer, let bans):
            try await call(node, bans ? "admin_banPeer" : "admin_unbanPeer", [.string(layout.nodes[peer].reference)])
        case .backUp(let node): try await copyDatabase("backup", of: node)
        case .restore(let node, let kind):
            try FileManager.default.removeItem(atPath: layout.nodes[node].datadir + "/chain")
            if kind != .emptyDirectory { try await copyDatabase("restore", of: node) }
            for path in DataDirectory.signedHeights(in: layout.nodes[node].datadir) where kind == .backupElsewhere {
                try FileManager.default.removeItem(atPath: path)
            }
        case .resume(let node): try await call(node, "admin_resumeSigning", [])
        case .misbehave: throw Misstatement("only simulated nodes can misbehave")
        }
    }

    /// Runs `db backup` or `db restore`.
    private func copyDatabase(_ command: String, of node: Int) async throws {
        let datadir = layout.nodes[node].datadir
        let process = try NodeProcess(
            executable: executable, arguments: ["db", command, "--datadir", datadir, datadir + "-backup"],
            log: datadir + "-db.log")
        while process.termination == nil { try? await Task.sleep(for: .milliseconds(20)) }
        guard process.termination == .exit(0) else { throw Misstatement("db \(command) failed: \(process.lastLine)") }
    }

    private func call(_ node: Int, _ method: String, _ parameters: [JSON]) async throws {
        _ = try await probes[node].client.call(method, json: parameters, timeout: .seconds(60))
    }

    /// Starts or kills a node as the faults require, and notifies it of the state of its links.
    private mutating func enforce(on node: Int) async throws {
        guard !disruptions.fault(of: node).life.isDown else { return await kill(node) }
        try FaultReceiver.leave(layout.sheet(of: node, disruptions), in: layout.nodes[node].datadir)
        if let process = processes[node] { return process.send(FaultReceiver.signal) }
        processes[node] = try NodeProcess(
            executable: executable, arguments: layout.arguments(of: node), log: layout.nodes[node].log)
    }

    private mutating func kill(_ node: Int) async {
        guard let process = processes.removeValue(forKey: node) else { return }
        process.kill()
        while process.termination == nil { try? await Task.sleep(for: .milliseconds(5)) }
    }

    private mutating func sample() async -> CombinationSample {
        var sample = CombinationSample()
        sample.failures = failures
        let reads = processes.keys.map { node in (node, Task { [probe = probes[node]] in await probe.read() }) }
        for (node, read) in reads { sample.readings[node] = await read.value }
        for node in logOffsets.indices {
            sample.warnings += newWarnings(of: node).map { (node, $0) }
            guard let process = processes[node], let termination = process.termination else { continue }
            sample.failures.insert("\(Roster.name(node)) died: \(termination): \(process.lastLine)", at: 0)
        }
        return sample
    }

    private mutating func newWarnings(of node: Int) -> [String] {
        guard let unread = FileManager.default.contents(atPath: layout.nodes[node].log)?.dropFirst(logOffsets[node]),
            let end = unread.lastIndex(of: UInt8(ascii: "\n"))
        else { return [] }
        logOffsets[node] = end + 1
        return String(decoding: unread[..<end], as: UTF8.self).split(separator: "\n").compactMap { line in
            // The time, the level and the message.
            let fields = line.split(separator: " ", maxSplits: 2)
            guard fields.count == 3, ["warning", "error", "critical"].contains(fields[1]) else { return nil }
            return fields[2].trimmingCharacters(in: .whitespaces)
        }
    }
}
