package import DevP2P
package import Primitives

/// The addresses in a trusted node's URL, where connections from it are expected.
///
/// It is passed as a command, because programs switch exhaustively over the cases of `NodeInput`.
package struct TrustedAddresses: Hashable, Sendable {
    /// The recipient of the command. No capability has this name.
    package static let name: CapabilityName = CapabilityName("trusted", version: 0)

    package let id: NodeID
    package let addresses: [IPAddress]

    package init(_ id: NodeID, _ addresses: [IPAddress]) { (self.id, self.addresses) = (id, addresses) }
}
