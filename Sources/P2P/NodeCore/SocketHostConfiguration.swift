import StarlingAdmission
package import StarlingDevP2P
package import StarlingKeyValue
package import StarlingSansIO

/// The configuration of a node's `SocketProtocol`.
package struct SocketHostConfiguration<Hosted: SocketProtocol>: SocketHosting {
    /// The initial state.
    package let hosted: Hosted
    package var files: any FileAccess

    package init(_ hosted: Hosted, files: any FileAccess) { (self.hosted, self.files) = (hosted, files) }

    package var capabilities: [CapabilityName] { [.sockets] }

    package var columns: [Column] { [] }

    package func open(
        _ node: NodeConfiguration, store: any KeyValueStore, random: inout NodeRandom, now: Instant
    ) throws(NodeError) -> SocketHost<Hosted> {
        if let refusal = UncheckedProtocol.bitTorrent.refusal(under: node.admission?.policy) { throw .record(refusal) }
        return SocketHost(hosted, files: files)
    }
}

/// A `SocketHostConfiguration` of any protocol.
package protocol SocketHosting: HostConfiguration {
    var files: any FileAccess { get set }
}
