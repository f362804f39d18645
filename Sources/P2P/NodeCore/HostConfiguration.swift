public import StarlingDevP2P
public import StarlingKeyValue
public import StarlingSansIO

/// The configuration of a host that reads the node's store when it opens, such as a chain.
///
/// Other capabilities can be registered directly.
public protocol HostConfiguration: Sendable {
    /// The type of the host.
    associatedtype Host: CapabilityHosting

    /// The names of its capabilities, in the order of the host's descriptors.
    var capabilities: [CapabilityName] { get }

    /// The columns of the host in the node's store.
    var columns: [Column] { get }

    /// Opens the host, on the thread that opens the node.
    ///
    /// - Throws: if the store can't be read, or contains incompatible data, such as another chain's.
    func open(
        _ node: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant
    ) throws(NodeError) -> Host
}
