import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

@testable import StarlingDiscovery

/// A node under test, and remote nodes at arbitrary addresses that only respond. Datagrams arrive without delay.
struct ScriptedNetwork {
    static let endpoint: Endpoint = .init(ip: .v4(0x0505_0505), port: 30303)

    private struct Remote {
        var machine: NodeDiscovery
        /// The source address of the node's datagrams, as this remote node sees it.
        let observed: Endpoint
    }

    let version: DiscoveryVersion
    var node: NodeDiscovery
    private(set) var now: Instant = Sample.start
    /// The node's effects, except datagrams.
    private(set) var effects: [DiscoveryEffect] = []
    /// The times of the node's datagrams to each endpoint.
    private(set) var sent: [Endpoint: [Instant]] = [:]
    /// The endpoints to which datagrams are lost.
    var silent: Set<Endpoint> = []
    private var remotes: [Endpoint: Remote] = [:]

    init(_ version: DiscoveryVersion) throws {
        self.version = version
        node = try NodeDiscovery(
            key: Sample.key(0), versions: DiscoveryVersions(version), ip: nil, udpPort: 30303, tcpPort: 30303,
            bootnodes: [], random: NodeRandom(seed: 1), now: now)
        node.deadlineReached(now: now)
    }

    var found: [NodeID] { effects.compactMap { if case .found(let contact, _) = $0 { contact.id } else { nil } } }

    mutating func addRemote(at ip: IPAddress, observing observed: Endpoint = endpoint) throws -> NodeContact {
        let number = UInt16(remotes.count + 1)
        let key = Sample.key(UInt64(number))
        let contact = NodeContact(publicKey: key.publicKey, ip: ip, udpPort: 30000 + number, tcpPort: 30000 + number)
        let machine = try NodeDiscovery(
            key: key, versions: DiscoveryVersions(version), ip: ip, udpPort: contact.udpPort, tcpPort: contact.tcpPort,
            bootnodes: [], random: NodeRandom(seed: UInt64(number), stream: 2), now: now)
        remotes[contact.udpEndpoint] = Remote(machine: machine, observed: observed)
        return contact
    }

    /// Relays a node to the node under test.
    mutating func relay(_ contact: NodeContact) {
        node.learn([contact], from: .v4(0x0101_0101), now: now)
        deliver()
    }

    /// Lets a remote node ping the node under test.
    mutating func ping(from contact: NodeContact) {
        guard let observed = remotes[contact.udpEndpoint]?.observed else { return }
        let target = NodeContact(
            publicKey: node.localRecord.publicKey, ip: observed.ip, udpPort: observed.port, tcpPort: 1)
        let version = version
        remotes[contact.udpEndpoint]?.machine.ping(target, by: version, now: now)
        forwardDatagrams(of: contact.udpEndpoint)
        deliver()
    }

    mutating func run(for duration: Duration) {
        let end = now + duration
        while let deadline = node.deadline, deadline <= end {
            now = max(now, deadline)
            node.deadlineReached(now: now)
            deliver()
        }
        now = end
    }

    private mutating func deliver() {
        while case let batch = node.takeEffects(), !batch.isEmpty {
            for effect in batch {
                guard case .send(let datagram, let endpoint) = effect else {
                    effects.append(effect)
                    continue
                }
                sent[endpoint, default: []].append(now)
                guard !silent.contains(endpoint), let observed = remotes[endpoint]?.observed else { continue }
                remotes[endpoint]?.machine.receive(datagram[...], from: observed, now: now)
                forwardDatagrams(of: endpoint)
            }
        }
    }

    private mutating func forwardDatagrams(of endpoint: Endpoint) {
        for case .send(let datagram, _) in remotes[endpoint]?.machine.takeEffects() ?? [] {
            node.receive(datagram[...], from: endpoint, now: now)
        }
    }
}
