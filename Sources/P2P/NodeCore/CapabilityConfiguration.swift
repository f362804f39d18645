public import StarlingDevP2P
public import StarlingKeyValue
public import StarlingSansIO

/// The configuration of a capability that needs nothing from the node's store when it opens.
public struct CapabilityConfiguration<C: Capability>: HostConfiguration {
    /// The capability to register.
    public let capability: C

    /// Wraps a capability so that it can be registered as a host without columns.
    public init(_ capability: C) { self.capability = capability }

    public var capabilities: [CapabilityName] { capability.descriptors.map(\.name) }

    public var columns: [Column] { [] }

    public func open(
        _ node: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant
    ) throws(NodeError) -> CapabilityHost<C> { CapabilityHost(capability) }
}
