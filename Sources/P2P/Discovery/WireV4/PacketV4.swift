package import StarlingNodeRecord
package import StarlingPrimitives

/// The content of a discv4 datagram (discv4.md, EIP-868), without the signed envelope.
package enum PacketV4: Hashable, Sendable {
    /// Type 1.
    case ping(Ping)
    /// Type 2.
    case pong(Pong)
    /// Type 3.
    case findNode(FindNode)
    /// Type 4.
    case neighbors(Neighbors)
    /// Type 5.
    case enrRequest(ENRRequest)
    /// Type 6.
    case enrResponse(ENRResponse)

    /// Requests a pong, and states the endpoints of both sides.
    package struct Ping: Hashable, Sendable {
        /// Always 4 when sent; never checked.
        package var version: UInt64 = 4
        /// The sender's own endpoint as it knows it; only the TCP port is used.
        package var from: EndpointV4
        /// The endpoint that the ping is sent to.
        package var to: EndpointV4
        /// The Unix time in seconds after which the packet is invalid.
        package var expiration: UInt64
        /// The sequence number of the sender's record (EIP-868).
        package var enrSeq: UInt64?

        /// A packet with these fields.
        package init(from: EndpointV4, to: EndpointV4, expiration: UInt64, enrSeq: UInt64?) {
            self.from = from
            self.to = to
            self.expiration = expiration
            self.enrSeq = enrSeq
        }
    }

    /// The response to a ping, which proves that its sender receives at its address.
    package struct Pong: Hashable, Sendable {
        /// The endpoint that the ping came from.
        package var to: EndpointV4
        /// The hash at the beginning of the ping's datagram.
        package var pingHash: Hash32
        /// The Unix time in seconds after which the packet is invalid.
        package var expiration: UInt64
        /// The sequence number of the sender's record (EIP-868).
        package var enrSeq: UInt64?

        /// A packet with these fields.
        package init(to: EndpointV4, pingHash: Hash32, expiration: UInt64, enrSeq: UInt64?) {
            self.to = to
            self.pingHash = pingHash
            self.expiration = expiration
            self.enrSeq = enrSeq
        }
    }

    /// Requests the nodes nearest to Keccak-256 of `target`.
    package struct FindNode: Hashable, Sendable {
        /// Any 64 bytes; the target needn't be a valid public key.
        package var target: PublicKey
        /// The Unix time in seconds after which the packet is invalid.
        package var expiration: UInt64

        /// A packet with these fields.
        package init(target: PublicKey, expiration: UInt64) {
            self.target = target
            self.expiration = expiration
        }
    }

    /// One packet of the response to `FindNode`.
    package struct Neighbors: Hashable, Sendable {
        /// The maximum number of nodes with IPv6 addresses that fit into one datagram (go-ethereum's `MaxNeighbors`).
        package static let maxNodes = 12

        /// The nodes nearest to the target that the sender knows.
        package var nodes: [Node]
        /// The Unix time in seconds after which the packet is invalid.
        package var expiration: UInt64

        /// A packet with these fields.
        package init(nodes: [Node], expiration: UInt64) {
            self.nodes = nodes
            self.expiration = expiration
        }
    }

    /// A node relayed by a peer.
    package struct Node: Hashable, Sendable {
        /// The node's endpoint.
        package var endpoint: EndpointV4
        /// The node's key, which may not be on the curve.
        package var publicKey: PublicKey

        /// A node with these fields.
        package init(endpoint: EndpointV4, publicKey: PublicKey) {
            self.endpoint = endpoint
            self.publicKey = publicKey
        }
    }

    /// Requests the peer's record (EIP-868).
    package struct ENRRequest: Hashable, Sendable {
        /// The Unix time in seconds after which the packet is invalid.
        package var expiration: UInt64

        /// A packet with these fields.
        package init(expiration: UInt64) { self.expiration = expiration }
    }

    /// The response to `ENRRequest`. It has no expiration.
    package struct ENRResponse: Hashable, Sendable {
        /// The hash at the beginning of the request's datagram.
        package var requestHash: Hash32
        /// The record, whose signature is verified, but which may not be the peer's own.
        package var record: NodeRecord

        /// A packet with these fields.
        package init(requestHash: Hash32, record: NodeRecord) {
            self.requestHash = requestHash
            self.record = record
        }
    }
}
