package import StarlingEngines
import StarlingEthNode
import StarlingNodeCore
public import StarlingRuntime

/// Connects a running node to an external consensus plugin (docs/specs/consensus-plugin.md; Examples/consensus-program).
///
/// The chain's consensus must be `program`, `program-solo`, `program-dynamic` or `external`. The plugin may restart at any time. While it is
/// disconnected, the node follows the chain but produces no blocks.
public struct ConsensusProgram: Sendable {
    /// The name, in genesis files and on the command line, of the consensus whose plugins use binary frames.
    public static let consensus: String = External.title
    /// The consensus implementations whose plugins are complete engines and use JSON lines.
    package static let plugins: [any ProgramPlugin.Type] = [
        ProgramConsensus<QuorumSealing>.self, ProgramConsensus<AuthorSealing>.self,
        ProgramConsensus<DynamicSealing>.self,
    ]

    private static let reconnectDelay: Duration = .seconds(1)

    private let path: String
    private let service: NodeService
    /// Nil if the plugin is a complete engine.
    private let external: External?

    /// - Parameters:
    ///   - path: The Unix socket that the plugin listens on.
    ///   - service: A running node.
    /// - Returns: Nil if the chain's consensus doesn't use a plugin.
    /// - Throws: `notRunning`; `noSuchCapability` if the node has no chain.
    public init?(path: String, deciding service: NodeService) async throws(NodeServiceError) {
        let consensus: (any ConsensusDriver)? = try await service.read { (core: NodeCore) in
            core.host(EthNode.self)?.configuration.consensus
        }
        guard let consensus else { throw .noSuchCapability(EthNode.name) }
        guard consensus is External || consensus is any ProgramPlugin else { return nil }
        (self.path, self.service, external) = (path, service, consensus as? External)
    }

    /// Serves the plugin until the task is cancelled, and reconnects whenever the connection is lost.
    ///
    /// - Parameter report: Receives a log message when the plugin connects or disconnects.
    public func run(_ report: @Sendable (String) -> Void) async {
        var last: String?
        while !Task.isCancelled {
            var text: String
            do {
                try await runSession { report("the consensus plugin at \(path) is connected") }
                text = "the plugin at \(path) has exited"
            } catch PluginError.failed(let reason) {
                text = "the plugin at \(path) was disconnected: \(reason)"
            } catch {
                text = "no plugin is listening at \(path)"
            }
            text += "; this node produces no blocks without it"
            if text != last, !Task.isCancelled { report(text) }
            last = text
            try? await Task.sleep(for: Self.reconnectDelay)
        }
    }

    private func runSession(onConnect: () -> Void) async throws {
        if let external {
            try await ConsensusFrameSession.transport(path: path).withStream { stream in
                onConnect()
                try await ConsensusFrameSession(service: service, consensus: external, stream: stream).run()
            }
        } else {
            try await ConsensusLineSession.transport(path: path).withStream { stream in
                onConnect()
                try await ConsensusLineSession(service: service, stream: stream).run()
            }
        }
    }
}
