/// The content of this node's Hello. The public key comes from the connection's identity.
package struct LocalHello: Sendable {
    /// The client name, such as `Starling/v0.1.0/linux-x86_64/swift6.3`. At most 256 bytes are sent.
    package var clientID: String
    /// All capabilities of this node, in the order of the node's list. Messages refer to a capability by its index in
    /// this list.
    package var capabilities: [CapabilityDescriptor]
    /// Legacy field: go-ethereum sends 0 and ignores the peer's.
    package var listenPort: UInt16
    /// A capability that is left out of the Hello. It keeps its index.
    package private(set) var withheld: CapabilityName?

    /// Creates the content of a Hello. The order of `capabilities` defines their indices in messages and events.
    package init(clientID: String, capabilities: [CapabilityDescriptor], listenPort: UInt16 = 0) {
        self.clientID = clientID
        self.capabilities = capabilities
        self.listenPort = listenPort
    }

    /// Returns this Hello without a capability; with all for nil.
    package func withholding(_ name: CapabilityName?) -> LocalHello {
        var hello = self
        hello.withheld = name
        return hello
    }

    /// Returns those of the capabilities that aren't withheld.
    func usable(_ names: [CapabilityName]) -> [CapabilityName] { names.filter { $0 != withheld } }
}
