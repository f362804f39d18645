package import StarlingBencode
package import StarlingPrimitives

/// A request to a `DHTNode`. It gets exactly one `DHTEvent.completed` with the same number.
package struct DHTCommand: Hashable, Sendable {
    package enum Action: Hashable, Sendable {
        /// Store an item on the nodes nearest to its key. The result is `stored`.
        ///
        /// With `cas`, a signed value replaces only one that has this sequence number. With `republishes`, the put is
        /// repeated until `withdraw`, even if it has failed with `noResponse`.
        case put(DHTItem, cas: Int64? = nil, republishes: Bool = false)
        /// Find an immutable value by the SHA-1 hash of its bencoding. The result is `item`.
        case get(Hash20)
        /// Find the signed value with the highest sequence number. The result is `item`.
        case getSigned(publicKey: Hash32, salt: [UInt8])
        /// Announce this host as a provider of a key until `withdraw`, even if the first attempt fails with `noResponse`.
        /// Without a port, nodes record the source port of the datagram (`implied_port`). The result is `stored`.
        case provide(Hash20, port: UInt16?)
        /// Stop announcing and republishing a key. Other nodes keep their copies. The result is `done`.
        case withdraw(Hash20)
        /// The result is `providers`.
        case findProviders(Hash20)
        /// Add IPv4 bootstrap nodes and contact them. The result is `done`, once the node has joined the network.
        case addBootstrap([Endpoint])
    }

    package let request: UInt64
    package let action: Action

    package init(request: UInt64, _ action: Action) { (self.request, self.action) = (request, action) }
}
