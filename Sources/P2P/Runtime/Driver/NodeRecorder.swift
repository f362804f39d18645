package import StarlingDevP2P
package import StarlingKeyValue
package import StarlingNodeCore
package import StarlingSansIO

/// Intercepts a node's inputs, effects and jobs. Only `run` is called outside the home loop.
package protocol NodeRecorder: AnyObject, Sendable {
    /// Creates the node, with randomness of the recorder's choice.
    func open(_ node: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore, now: Instant)
        throws(NodeError) -> NodeCore

    /// Replaces `NodeCore.handle`.
    func handle(_ input: NodeInput, now: Instant, by core: inout NodeCore)

    /// Replaces `NodeCore.takeEffects`.
    func takeEffects(of core: inout NodeCore) -> [KernelEffect]

    /// Replaces `Job.work`.
    func run(_ job: Job, _ id: JobID)
}

extension NodeCore {
    /// Creates a node and opens its hosts. Live runs, recordings and replays share this initializer.
    package init(
        _ node: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore, random: NodeRandom,
        now: Instant
    ) throws(NodeError) {
        try self.init(configuration: node, store: store, random: random, now: now)
        for host in hosts { try register(host, store: store) }
    }
}
