import EthCrypto
import NodeRecord
import Primitives
import SansIO

/// The local node's record, its advertised endpoint, and the wall clock for packet expirations.
struct LocalNode: Sendable {
    private var signed: LocalNodeRecord
    private(set) var endpoint: LocalEndpoint
    /// The difference between this node's time and Unix time.
    var wall = WallClock()
    /// The families of addresses that this machine can reach.
    var reachable = AddressFamilies.all

    /// - Throws: as `NodeRecordDraft.signed`, if the entries are invalid or too large.
    init(
        key: PrivateKey, endpoint: LocalEndpoint, entries: [(key: String, value: [UInt8])], previousSeq: UInt64?,
        now: Instant
    ) throws(NodeRecordError) {
        var draft = NodeRecordDraft()
        for (key, value) in entries { draft.set(key, rlp: value) }
        endpoint.write(to: &draft)
        signed = try LocalNodeRecord(key: key, draft: draft, previousSeq: previousSeq, now: now)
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

    /// Handles a peer's statement of our endpoint.
    mutating func endpointStated(_ stated: Endpoint, by host: IPAddress, now: Instant) {
        guard endpoint.stated(stated, by: host, now: now) else { return }
        let endpoint = endpoint
        // Fails only if the owner's entries leave no room for an address in the record, which then stays unchanged.
        _ = try? signed.update { endpoint.write(to: &$0) }
    }

    /// Whether datagrams can be sent to the contact.
    func canReach(_ contact: NodeContact) -> Bool {
        RelayRules.isUsable(contact.ip, port: contact.udpPort) && reachable.contains(contact.ip)
    }

    /// The node that a record describes, at an address that this machine can reach; nil if there is none.
    func contact(of record: NodeRecord) -> NodeContact? { NodeContact(record, in: reachable) }
}
