import DevP2P
import Discovery
import EthCrypto
import KeyValue
import NodeLists
import NodeRecord
import PeerBook
import Primitives
import SansIO

// Nodes that this one knows by hearsay: from peers, from node lists in DNS, from the local network.
extension NodeCore {
    /// Adds a node that somebody has named.
    ///
    /// - Parameter namer: the address of who has named it. It decides which addresses he can know.
    /// - Returns: why the node isn't a candidate.
    @discardableResult
    mutating func addHearsay(
        _ contact: NodeContact, from source: ContactSource, at namer: IPAddress
    ) -> CandidateRefusal? {
        guard RelayRules.mayName(contact.ip, port: contact.tcpPort, from: namer),
            (try? contact.publicKey.validated()) != nil
        else { return .notDialable }
        return peers.addCandidate(contact, from: source, now: now)
    }

    /// Discovery begins with these nodes if it has found nobody by itself.
    private mutating func startDiscovery(with contacts: [NodeContact], from namer: IPAddress) {
        guard configuration.discoveryEnabled, discovery.table.liveCount == 0 else { return }
        discovery.learn(contacts, from: namer, now: now)
    }

    // MARK: Node lists

    /// Begins the lookups in node lists that are due.
    mutating func followLists() {
        let lookups = dns.lists.lookups(areWanted: peers.lacksDialedPeers, now: now, using: &random)
        for lookup in lookups { append(.resolveTexts(lookup)) }
    }

    mutating func textsResolved(_ lookup: TextLookup, _ texts: [String]?) {
        guard !isStopping else { return }
        switch dns.lists.answered(lookup, texts, now: now) {
        case .node(let record, let list): listed(record, in: list)
        case .failed(let error, _, let pause): emit(.nameNotFound("\(error)", again: pause))
        case .nothing: break
        }
        saveLists()
        followLists()
    }

    private var listRecords: Records { Records(archive.store, owner: "dns") }

    /// Restores the sequence numbers of the node lists, so that an older version of a list is refused after a restart too.
    mutating func restoreLists() {
        if let loss = dns.lists.restore(from: listRecords, now: now) { append(.notice(.storageFailed(loss))) }
    }

    private mutating func saveLists() {
        if let job = dns.lists.save(to: listRecords, now: now) { run(job, for: .nodeLists(ticket: job.ticket)) }
    }

    mutating func listsSaved(_ ticket: UInt64) {
        if let error = dns.lists.saved(ticket, now: now) {
            append(.notice(.storageFailed("the sequence numbers of the node lists can't be written: \(error)")))
        } else {
            saveLists()
        }
    }

    private mutating func listed(_ record: NodeRecord, in list: NodeListURL) {
        guard let contact = NodeContact(record, in: configuration.addresses.reachable) else { return }
        // A list may name addresses of local networks only to nodes that are in one.
        let own = discovery.localRecord.endpoint?.ip ?? configuration.advertisedIP
        let refusal = addHearsay(contact, from: .nodeList(list.publicKey.nodeID), at: own)
        if refusal == .hearsayFull { dns.lists.rest(list, now: now) }
        if refusal == nil { startDiscovery(with: [contact], from: own) }
    }

    // MARK: The local network

    /// Sends what is due on the local network.
    mutating func searchLocalNetwork() {
        guard let due = dns.local?.deadline, due <= now else { return }
        let (record, now) = (discovery.localRecord, now)
        let datagrams = dns.local?.datagrams(announcing: record, now: now) ?? []
        for datagram in datagrams { append(.sendMulticast(datagram)) }
    }

    mutating func multicast(_ bytes: [UInt8], from source: Endpoint) {
        let now = now
        let contacts = dns.local?.received(bytes, from: source, now: now, using: &random) ?? []
        for contact in contacts where contact.id != discovery.id && hosts.allows(source.ip) {
            if addHearsay(contact, from: .localNetwork, at: source.ip) == nil {
                startDiscovery(with: [contact], from: source.ip)
            }
        }
    }
}
