package import StarlingDevP2P
package import StarlingEthWire

/// The `snap` capability: serves peers' state requests, and emits their responses as events.
package struct SnapSessions: Capability {
    package typealias Message = SnapMessage

    /// A peer's arrival, departure or response.
    package enum Event: Sendable {
        case joined(Peer)
        case left(Peer)
        /// A response: the RLP items after the request id.
        case response(SnapMessageID, requestID: UInt64, [UInt8], Peer)
    }

    /// The result of a job that serves a request.
    package struct Answer: Sendable {
        let peer: Peer
        /// Nil for an invalid request.
        let response: SnapMessage?
    }
    package typealias JobResult = Answer

    package static let name = CapabilityName("snap", version: 2)
    package static let versions: [UInt64] = [1, 2]

    /// The maximum number of queued requests per peer. At this limit, reading from the peer pauses.
    private static let maxWaiting = 16

    private let server: StateServer?
    private let hasAccessLists: Bool
    private var waiting: [ConnectionID: Int] = [:]

    /// - Parameters:
    ///   - server: nil if the node never has a state. Then the capability isn't offered.
    ///   - hasAccessLists: whether the chain's blocks have them, or will. Without them, snap/2 couldn't heal a state.
    package init(_ server: StateServer?, hasAccessLists: Bool) {
        (self.server, self.hasAccessLists) = (server, hasAccessLists)
    }

    package var descriptors: [CapabilityDescriptor] {
        server == nil ? [] : Self.descriptors.filter { hasAccessLists || $0.name.version == 1 }
    }

    /// Advertises `snap` in the node record. The entry's value is an empty list.
    package func announce(_ node: inout CapabilityContext<Self>) {
        if server != nil { node.setRecordEntry("snap", rlp: [0xc0]) }
    }

    package mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) { node.emit(.joined(peer)) }

    package mutating func received(
        _ message: SnapMessage, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        let (id, request): (UInt64, SnapRequest)
        switch message {
        case .response(let kind, let id, let items):
            return node.emit(.response(kind, requestID: id, items, peer))
        case .request(let requestID, let content): (id, request) = (requestID, content)
        }
        guard let server else { return }
        waiting[peer.connection, default: 0] += 1
        if waiting[peer.connection] == Self.maxWaiting { node.pause(peer) }
        // Even a request for 0 bytes gets one item.
        let bytes = min(max(Int(clamping: request.bytes), 1_024), StateServer.maxBytes)
        node.serve("serve a state", to: peer, bytes: bytes, since: node.now) { bytes in
            Answer(peer: peer, response: try? server.response(to: request, id: id, maxBytes: bytes))
        }
    }

    package mutating func jobCompleted(_ answer: Answer, _ node: inout CapabilityContext<Self>) {
        let peer = answer.peer
        guard let count = waiting[peer.connection] else { return }
        waiting[peer.connection] = count - 1
        if count == Self.maxWaiting { node.resume(peer) }
        if let response = answer.response {
            node.send(response, to: peer)
        } else {
            node.report(.protocolBreach, by: peer)
        }
    }

    package mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        waiting[peer.connection] = nil
        node.emit(.left(peer))
    }
}
