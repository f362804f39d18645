package import Chain
import Discovery
package import EthCrypto
package import NodeRecord
import Primitives
import RLP
package import SansIO

/// The identities of a `DiscoveryCrowd`, ordered by node ID. They are expensive to create, so runs share them.
package final class CrowdIdentities: Sendable {
    private static let port: UInt16 = 30_303
    private static let networkGroups: UInt32 = 4_096
    private static let firstAddress: UInt32 = 0x2000_0001

    package let keys: [PrivateKey]
    /// Caches the signed records, and the checks of their signatures.
    let results: SharedResults
    private let prefixes: [UInt64]
    private let indices: [Endpoint: Int]

    /// - Parameter count: from 16 to a million.
    package init(count: Int) {
        var random = NodeRandom(seed: 0, stream: 0x6372_6f77)
        let sorted = (0..<count).map { _ in PrivateKey.generate(using: &random) }
            .map { (key: $0, prefix: $0.publicKey.nodeID.hash.prefix64) }.sorted { $0.prefix < $1.prefix }
        keys = sorted.map(\.key)
        prefixes = sorted.map(\.prefix)
        indices = Dictionary(uniqueKeysWithValues: (0..<count).map { (Self.endpoint($0), $0) })
        results = SharedResults(capacity: 4 * count)
    }

    /// Each node has a public /24 of its own.
    static func endpoint(_ index: Int) -> Endpoint {
        let (subnet, group) = UInt32(index).quotientAndRemainder(dividingBy: networkGroups)
        return Endpoint(ip: .v4(firstAddress + group << 16 + subnet << 8), port: port)
    }

    func index(at endpoint: Endpoint) -> Int? { indices[endpoint] }

    package func contact(_ index: Int) -> NodeContact {
        NodeContact(
            publicKey: keys[index].publicKey, ip: Self.endpoint(index).ip, udpPort: Self.port, tcpPort: Self.port)
    }

    func record(of index: Int, forkID: ForkID) -> NodeRecord? {
        let endpoint = Self.endpoint(index)
        var entry = RLPWriter()
        entry.list { $0.write(forkID) }
        return results.result(for: endpoint.ip.bytes + entry.bytes) { () -> NodeRecord? in
            var draft = NodeRecordDraft()
            draft.setAddress(endpoint.ip)
            for key in ["tcp", "udp"] { draft.set(key, integer: UInt64(endpoint.port)) }
            draft.set("eth", rlp: entry.bytes)
            return try? draft.signed(seq: 1, by: keys[index])
        }
    }

    /// The 16 nodes that a node with a full routing table has in the target's bucket, or around it if the bucket has fewer.
    func neighbours(of index: Int, near target: NodeID) -> [Int] {
        let target = target.hash.prefix64
        for bits in (0...(prefixes[index] ^ target).leadingZeroBitCount + 1).reversed() {
            let mask = UInt64.max >> bits
            let low = position(of: target & ~mask)
            let count = position(of: target | mask) - low
            guard count >= 16 else { continue }
            let offset = Int(prefixes[index] % UInt64(count))
            return (0..<16).map { low + (offset + $0 * count / 16) % count }
        }
        return []
    }

    /// The number of nodes with a lower prefix.
    private func position(of prefix: UInt64) -> Int {
        var range = prefixes.indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = prefixes[middle] < prefix ? middle + 1..<range.upperBound : range.lowerBound..<middle
        }
        return range.lowerBound
    }
}

/// A public discv4 network around one simulated node. Its nodes only respond, with round trips of 20 to 300 ms and 1% loss.
package struct DiscoveryCrowd {
    private static let otherChain = ForkID(hash: 0x0102_0304, next: 0)

    let identities: CrowdIdentities
    /// The fork IDs of the nodes that aren't on some other chain.
    package var forkIDs: [Int: ForkID] = [:]
    /// The nodes that are gone, but remain in routing tables.
    package var dead: Set<Int> = []
    /// The number of records that it has sent.
    package private(set) var recordCount: Int = 0
    /// The nodes that have the simulated node's endpoint proof.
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
        guard !dead.contains(index), Int.random(in: 0..<100, using: &random) > 0,
            let envelope = try? EnvelopeV4(datagram: datagram[...], seal: node.seal)
        else { return ([], .zero) }
        let packets = responses(
            to: envelope, at: index, from: EndpointV4(node.endpoint), expiration: now.unixSeconds + 20)
        return (packets.map { node.datagram($0, by: identities.keys[index]) }, .milliseconds(20 + index * 97 % 281))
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
            guard let record = identities.record(of: index, forkID: forkIDs[index] ?? Self.otherChain) else {
                return []
            }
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
