package import StarlingBlocks
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
package import StarlingSansIO

/// A lightweight model of a public discovery network around one simulated node.
///
/// Its nodes have no `NodeCore` and only respond to requests, with round trips of 20 to 300 ms and 1% loss.
package struct DiscoveryCrowd {
    /// The number of datagrams per second that Starling accepts from one sender.
    package static let floodLimit: Int = 20
    private static let otherChain = ForkID(hash: 0x0102_0304, next: 0)

    let identities: CrowdIdentities
    /// The fork IDs by node index. A node without an entry advertises an unrelated chain.
    package var forkIDs: [Int: ForkID] = [:]
    /// The nodes that are gone, but remain in routing tables.
    package var dead: Set<Int> = []
    /// The number of records that it has sent.
    package private(set) var recordCount: Int = 0
    /// The number of datagrams that it has received.
    package private(set) var datagramCount: Int = 0
    /// Whether one node has received more than `floodLimit` datagrams within a second.
    package private(set) var isFlooded: Bool = false
    private var recent: (second: UInt64, counts: [Int: Int]) = (0, [:])
    private var sessions: [Int: CrowdSessionV5] = [:]
    /// The nodes for which the simulated node has completed the discv4 endpoint proof.
    private var bonded: Set<Int> = []
    private var random: NodeRandom

    package init(_ identities: CrowdIdentities, random: NodeRandom) {
        self.identities = identities
        self.random = random
    }

    /// Returns the responses to a datagram, and their delay; nil if the endpoint isn't in the crowd.
    mutating func respond(
        to datagram: [UInt8], at endpoint: Endpoint, from node: SimulatedNode, now: Instant
    ) -> (datagrams: [[UInt8]], delay: Duration)? {
        guard let index = identities.index(at: endpoint) else { return nil }
        count(at: index, now: now)
        guard !dead.contains(index), Int.random(in: 0..<100, using: &random) > 0 else { return ([], .zero) }
        let delay = Duration.milliseconds(20 + index * 97 % 281)
        if let packet = try? PacketV5(datagram: datagram[...], to: identities.keys[index].publicKey.nodeID) {
            return (CrowdIdentities.speaksV5(index) ? responses(to: packet, at: index, from: node) : [], delay)
        }
        guard let envelope = try? EnvelopeV4(datagram: datagram[...], seal: node.seal) else { return ([], .zero) }
        let packets = responses(
            to: envelope, at: index, from: EndpointV4(node.endpoint), expiration: now.unixSeconds + 20)
        return (packets.map { node.datagram($0, by: identities.keys[index]) }, delay)
    }

    private mutating func count(at index: Int, now: Instant) {
        datagramCount += 1
        if recent.second != now.unixSeconds { recent = (now.unixSeconds, [:]) }
        recent.counts[index, default: 0] += 1
        if recent.counts[index, default: 0] > Self.floodLimit { isFlooded = true }
    }

    private func record(of index: Int) -> NodeRecord? {
        identities.record(of: index, forkID: forkIDs[index] ?? Self.otherChain)
    }

    private mutating func responses(to packet: PacketV5, at index: Int, from node: SimulatedNode) -> [[UInt8]] {
        var session =
            sessions[index] ?? CrowdSessionV5(key: identities.keys[index], peer: node.configuration.key.publicKey)
        defer { sessions[index] = session }
        guard let request = session.open(packet) else { return [session.challenge(packet, random: &random)] }
        let bodies: [MessageV5.Body]
        switch request.body {
        case .ping: bodies = [.pong(recordSeq: 1, to: node.endpoint)]
        case .findNode(let distances):
            let records = distances.flatMap { identities.bucket(of: index, at: $0) }.prefix(16).compactMap {
                record(of: $0)?.encoded
            }
            recordCount += records.count
            let parts = stride(from: 0, to: max(1, records.count), by: 6).map { records.dropFirst($0).prefix(6) }
            bodies = parts.map { .nodes(total: UInt8(parts.count), records: Array($0)) }
        case .talkRequest: bodies = [.talkResponse([])]
        case .pong, .nodes, .talkResponse: bodies = []
        }
        return bodies.compactMap { session.seal(MessageV5(requestID: request.requestID, $0), random: &random) }
    }

    private mutating func responses(to envelope: EnvelopeV4, at index: Int, from sender: EndpointV4, expiration: UInt64)
        -> [PacketV4]
    {
        switch envelope.packet {
        case .ping:
            let pong = PacketV4.pong(.init(to: sender, pingHash: envelope.hash, expiration: expiration, enrSeq: 1))
            let own = EndpointV4(CrowdIdentities.endpoint(index))
            return bonded.contains(index)
                ? [pong] : [pong, .ping(.init(from: own, to: sender, expiration: expiration, enrSeq: 1))]
        case .pong:
            bonded.insert(index)
            return []
        case .findNode(let query) where bonded.contains(index):
            let nodes = identities.neighbours(of: index, near: query.target.nodeID).map {
                PacketV4.Node(
                    endpoint: EndpointV4(CrowdIdentities.endpoint($0)), publicKey: identities.keys[$0].publicKey)
            }
            return [nodes.prefix(PacketV4.Neighbors.maxNodes), nodes.dropFirst(PacketV4.Neighbors.maxNodes)].map {
                .neighbors(.init(nodes: Array($0), expiration: expiration))
            }
        case .enrRequest where bonded.contains(index):
            guard let record = record(of: index) else { return [] }
            recordCount += 1
            return [.enrResponse(.init(requestHash: envelope.hash, record: record))]
        case .findNode, .enrRequest, .neighbors, .enrResponse: return []
        }
    }
}

extension EndpointV4 {
    fileprivate init(_ endpoint: Endpoint) {
        self.init(ip: endpoint.ip, udpPort: endpoint.port, tcpPort: endpoint.port)
    }
}

extension Simulation {
    /// Makes a crowd receive the datagrams to its endpoints. Simulated nodes at those endpoints still accept connections.
    package func surround(with crowd: DiscoveryCrowd) {
        self.crowd = crowd
        lane.shared = crowd.identities.results
        needsOneThread = true
    }
}
