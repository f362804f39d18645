package import StarlingPrimitives

/// A FINDNODE request from a peer.
struct RecordRequest: Sendable {
    let peer: PeerV5
    let requestID: RequestIDV5
    /// The distances as received. There may be duplicates, and values above 256.
    let distances: [Int]
}

/// A TALKREQ from a peer: an application protocol's request over discv5.
package struct TalkRequestV5: Sendable, Hashable {
    let peer: PeerV5
    let requestID: RequestIDV5
    /// The name of the protocol.
    package let protocolID: [UInt8]
    /// The request.
    package let message: [UInt8]

    /// The node that has sent the request.
    package var sender: NodeID { peer.id }
    /// The endpoint that it was sent from.
    package var endpoint: Endpoint { peer.endpoint }
}
