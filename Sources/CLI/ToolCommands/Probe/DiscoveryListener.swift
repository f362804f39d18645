import ArgumentParser
import StarlingCommandSupport
import StarlingDiscovery
import StarlingEthCrypto
import StarlingFiles
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

/// Nodes that only take part in discovery, for `starling discv5 listen`.
struct DiscoveryListener {
    private let nodes: [DiscoveryNode]

    /// - Parameters:
    ///   - key: the key of the first node. The others get new keys, and use the first node as their bootnode.
    ///   - ports: the UDP ports, one for each node.
    init(
        _ key: PrivateKey, by version: DiscoveryVersion, host: String, ports: ClosedRange<UInt16>,
        bootnodes: [NodeContact]
    ) async throws {
        let progress = ProgressLine(showsBar: ports.count > 1)
        defer { progress.end() }
        var nodes: [DiscoveryNode] = []
        do {
            for port in ports {
                var random = SystemRandomNumberGenerator()
                let first = nodes.first.flatMap { NodeContact($0.record) }
                nodes.append(
                    try await .start(
                        nodes.isEmpty ? key : .generate(using: &random), versions: DiscoveryVersions(version),
                        host: host,
                        port: port, bootnodes: first.map { [$0] } ?? bootnodes))
                progress.update(Double(nodes.count) / Double(ports.count), "\(counted(nodes.count, "node")) started")
                // Starts are staggered, because each node's initial lookup costs some milliseconds.
                if nodes.count > 1 { try? await Task.sleep(for: .milliseconds(20)) }
            }
        } catch {
            throw CleanExit.failure("starling: \(error)")
        }
        self.nodes = nodes
    }

    /// Shows each node that the first one finds, until a signal ends the program.
    func run() async throws {
        let signals = SignalTrap()
        let first = nodes[0]
        // Others may read this while the program runs, so each line is written at once.
        let output = OutputDescriptor.standardOutput
        if let contact = NodeContact(first.record) { output.writeLine("\(contact.enode)") }
        output.writeLine("\(first.record)")
        let watching = Task {
            var known: Set<NodeID> = []
            while !Task.isCancelled {
                for contact in await first.state.found where known.insert(contact.id).inserted {
                    output.writeLine("\(known.count) \(contact.record.map { "\($0)" } ?? "\(contact.enode)")")
                }
                try? await Task.sleep(for: .seconds(1))
            }
        }
        await signals.wait()
        watching.cancel()
        for node in nodes { await node.stop() }
    }
}
