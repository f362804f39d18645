import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The local node's record, its advertised endpoint, and the wall clock for packet expirations.
struct LocalNode: Sendable {
    private var signed: LocalNodeRecord
    private(set) var endpoint: LocalEndpoint
    private var voters: BoundedMap<IPAddress, Bool> = .init(capacity: 1024)
    /// The difference between this node's time and Unix time.
    var wall = WallClock()
    /// The families of addresses that this machine can reach.
    var reachable = AddressFamilies.all

    /// - Throws: as `NodeRecordDraft.signed`, if the entries are invalid or too large.
    init(
        key: PrivateKey, endpoint: LocalEndpoint, entries: [(key: String, value: [UInt8])], now: Instant
    ) throws(NodeRecordError) {
        var draft = NodeRecordDraft()
        for (key, value) in entries { draft.set(key, rlp: value) }
        endpoint.write(to: &draft)
        signed = try LocalNodeRecord(key: key, draft: draft, now: now)
        self.endpoint = endpoint
    }

    var record: NodeRecord { signed.record }

    var id: NodeID { record.id }

    mutating func setEntry(_ key: String, rlp: [UInt8]?) throws(NodeRecordError) {
        try signed.update { $0.set(key, rlp: rlp) }
    }

    mutating func setEndpoint(_ changed: LocalEndpoint) throws(NodeRecordError) {
        try signed.update { changed.write(to: &$0) }
        endpoint = changed
    }

    /// Lets a host vote on this node's endpoint, because it is an entry point, or a voter has relayed it.
    mutating func addVoter(_ host: IPAddress) { voters[host] = true }

    func isVoter(_ host: IPAddress) -> Bool { voters[host] != nil }

    /// Handles a node's statement of our endpoint, and returns the change of the advertised endpoint, if any.
    ///
    /// The statement is a vote only if this node has found that node and has chosen to ping it. Anyone can send a ping, and
    /// so cause a return ping or get into the table.
    mutating func endpointStated(
        _ stated: Endpoint, by contact: NodeContact, isInbound: Bool, now: Instant
    ) -> DiscoveryEffect? {
        let former = endpoint.endpoint(isV4: stated.ip.isV4)
        let isVote = !isInbound && isVoter(contact.ip)
        guard endpoint.stated(stated, by: contact.ip, isVote: isVote, now: now) else { return nil }
        let endpoint = endpoint
        // Fails only if the owner's entries leave no room for an address in the record, which then stays unchanged.
        _ = try? signed.update { endpoint.write(to: &$0) }
        guard let current = endpoint.endpoint(isV4: stated.ip.isV4), current != former else { return nil }
        return .endpointChanged(from: former, to: current)
    }

    /// Whether datagrams can be sent to the contact.
    func canReach(_ contact: NodeContact) -> Bool {
        RelayRules.isUsable(contact.ip, port: contact.udpPort) && reachable.contains(contact.ip)
    }

    /// The node that a record describes, at an address that this machine can reach; nil if there is none.
    func contact(of record: NodeRecord) -> NodeContact? { NodeContact(record, in: reachable) }
}
