package import StarlingPrimitives
package import StarlingRLP

/// The address and key of a node that a peer suggests in a prune (gossipsub's peer exchange): `[ip, port, key]`.
package struct MeshContact: Hashable, Sendable {
    /// IP address and TCP port.
    package var endpoint: Endpoint
    /// The node's static public key.
    package var publicKey: PublicKey

    package init(endpoint: Endpoint, publicKey: PublicKey) {
        self.endpoint = endpoint
        self.publicKey = publicKey
    }
}

extension MeshContact: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(endpoint.ip.bytes)
            list.write(endpoint.port)
            list.write(publicKey)
        }
    }

    /// - Throws: also for an IPv4 address in the form of an IPv6 address.
    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        let bytes = try list.readBytes()
        // An IPv4 address in the form of an IPv6 address is not canonical.
        guard let ip = IPAddress(bytes: bytes), ip.bytes.count == bytes.count else { throw .invalidValue }
        endpoint = Endpoint(ip: ip, port: try list.read())
        publicKey = try list.read()
        try list.expectEnd()
    }
}
