package import DevP2P
package import KeyValue
package import NodeCore
package import SansIO

/// Stands between a driver and its node, and sees all that goes in and out. Only `run` is called outside the home loop.
package protocol NodeRecorder: AnyObject, Sendable {
    /// Creates the node, with randomness of the recorder's choice.
    func open(_ node: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore, now: Instant)
        throws(NodeError) -> NodeCore

    /// Takes the place of `NodeCore.handle`.
    func handle(_ input: NodeInput, now: Instant, by core: inout NodeCore)

    /// Takes the place of `NodeCore.takeKernelEffects`.
    func takeEffects(of core: inout NodeCore) -> [KernelEffect]

    /// Takes the place of `Job.work`.
    func run(_ job: Job, _ id: JobID)
}

extension NodeCore {
    /// Creates a node and opens its hosts: the same way on sockets, for a record, and in its replay.
    package init(
        _ node: NodeConfiguration, hosts: [any HostConfiguration], store: any KeyValueStore, random: NodeRandom,
        now: Instant
    ) throws(NodeError) {
        try self.init(configuration: node, store: store, random: random, now: now)
        for host in hosts { try register(host, store: store) }
    }
}
