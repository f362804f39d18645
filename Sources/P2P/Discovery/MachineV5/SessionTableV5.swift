/// The sessions with peers. The least recently used ones are evicted; an evicted session costs one handshake.
///
/// It holds at most 2,048 sessions of less than 1 KB each. One address may have at most 16, so that a host with many
/// identities can't evict the sessions of others.
struct SessionTableV5: Sendable {
    static let capacity = 1024
    static let maxPerSource = 16

    private var sessions = BoundedMap<PeerV5, SessionV5>(capacity: capacity)
    /// The peers of each address, the oldest first.
    private var peers = BoundedMap<DatagramSource, [PeerV5]>(capacity: capacity)

    var count: Int { sessions.count }

    subscript(_ peer: PeerV5) -> SessionV5? { sessions[peer] }

    /// Stores the state of a session that was used.
    mutating func update(_ session: SessionV5, of peer: PeerV5) { sessions[peer] = session }

    /// Begins a session, which replaces a former one with the same peer.
    mutating func insert(_ session: SessionV5, of peer: PeerV5) {
        let source = DatagramSource(peer.endpoint)
        var own = peers[source] ?? []
        own.removeAll { $0 == peer }
        if own.count >= Self.maxPerSource { sessions[own.removeFirst()] = nil }
        own.append(peer)
        peers[source] = own
        sessions[peer] = session.following(sessions[peer])
    }
}
