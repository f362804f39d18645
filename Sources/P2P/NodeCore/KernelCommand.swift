package import DevP2P
package import PeerBook
package import Primitives
package import Reach
package import StarlingAdmission
package import StarlingSockets

/// The typed content of `NodeInput.command`. The kernel and the recorder switch over it exhaustively.
package enum KernelCommand: Sendable {
    /// Reports a change of the machine's addresses or port mappings.
    case reach(ReachInput)
    /// Sets the addresses from which a trusted node is expected to connect.
    case expect(NodeID, at: [IPAddress])
    /// Lets discovery start from a static peer, as from a bootnode.
    case seedDiscovery(NodeID)
    /// Starts a discovery lookup of a node, whose results appear in `NodeCore.knownContacts(of:)`.
    case findNode(NodeID)
    /// Sets an entry of the node record. An empty value removes the entry.
    case setRecordEntry(String, rlp: [UInt8])
    /// A node without `NodeConfiguration.admission` ignores these.
    case admission(AdmissionGate.Command)
    /// Reports that a peer's message is arriving slowly but steadily (`TransferProgress`).
    case transferProgressed(ConnectionID)
    case changeBans(BanChange)
    /// Reports I/O to the node's `SocketProtocol`.
    case socket(SocketInput)
    /// A command for a registered host, of a type that only the host knows.
    case host(CapabilityName, any Sendable)
}
