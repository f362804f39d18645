import Dispatch
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// The nodes of a `CrawlScenario`, in the order of their ids.
struct CrawledNetwork: Sendable {
    /// The `eth` entry of a mainnet node's record, with its fork ID (EIP-2124).
    private static let forkEntry: [UInt8] = [0xc7, 0xc6, 0x84, 0x07, 0xc9, 0x46, 0x2e, 0x80]
    private static let port: UInt16 = 30_303

    let contacts: [NodeContact]
    /// The endpoint of the crawler.
    let crawler: Endpoint
    private let population: Population
    private let seed: UInt64

    /// Creates the network and its nodes. Dead nodes are nil, and exist only in `contacts`.
    static func make(_ scenario: CrawlScenario, now: Instant) -> (CrawledNetwork, [CrawledNode?]) {
        let keys = Array(concurrently: scenario.nodes) { index in
            var random = Stream.key.random(scenario.seed, index)
            return PrivateKey.generate(using: &random)
        }
        let sorted = keys.map { (id: $0.publicKey.nodeID, key: $0) }.sorted { $0.id < $1.id }
        var random = Stream.network.random(scenario.seed)
        var search = SearchScenario()
        search.nodes = scenario.nodes
        search.deadShare = scenario.deadShare
        let population = Population(search, ids: sorted.map(\.id.hash.prefix64), random: &random)
        let addresses = addresses(scenario.nodes + 1, &random)
        let nodes = Array(concurrently: scenario.nodes) { index in
            let node = try? NodeDiscovery(
                key: sorted[index].key, versions: .v5, ip: addresses[index], udpPort: port, tcpPort: port,
                entries: [("eth", forkEntry)], bootnodes: [], random: Stream.node.random(scenario.seed, index), now: now
            )
            guard let node, let contact = NodeContact(node.localRecord) else {
                preconditionFailure("a record with an address and a fork id is small enough")
            }
            return (contact, population.isAlive(index) ? CrawledNode(node, place: index) : nil)
        }
        let network = CrawledNetwork(
            contacts: nodes.map(\.0), crawler: Endpoint(ip: addresses[scenario.nodes], port: port),
            population: population, seed: scenario.seed)
        return (network, nodes.map(\.1))
    }

    /// Returns distinct random public IPv4 addresses.
    private static func addresses(_ count: Int, _ random: inout NodeRandom) -> [IPAddress] {
        var known: Set<IPAddress> = []
        var addresses: [IPAddress] = []
        while addresses.count < count {
            let ip = IPAddress.v4(UInt32(truncatingIfNeeded: random.next()))
            if RelayRules.mayRelay(ip, from: .v4(0x0101_0101)), known.insert(ip).inserted { addresses.append(ip) }
        }
        return addresses
    }

    /// The nodes in the table of a node that has been running for long. Some of them may be dead.
    func neighbours(of node: Int) -> [NodeContact] {
        var random = Stream.table.random(seed, node)
        return KademliaOverlay.table(node, population, &random).map { contacts[Int($0)] }
    }

    /// The node that the crawl begins with.
    var start: NodeContact {
        var random = Stream.start.random(seed)
        return contacts[population.anyAlive(&random)]
    }

    /// The random streams. Each purpose has its own, so that nodes can be created and run in any order.
    enum Stream: UInt64 {
        case key, network, node, table, start, crawler

        func random(_ seed: UInt64, _ index: Int = 0) -> NodeRandom {
            NodeRandom(seed: seed, stream: 0x6372_6177_0000_0000 + rawValue << 32 + UInt64(index))
        }
    }
}

extension Array where Element: Sendable {
    /// Creates an array of the results of `make` for 0 ..< `count`, computed in parallel.
    fileprivate init(concurrently count: Int, _ make: @Sendable (Int) -> Element) {
        self.init(unsafeUninitializedCapacity: count) { elements, initialized in
            // Each element is written once.
            nonisolated(unsafe) let elements = elements
            DispatchQueue.concurrentPerform(iterations: count) { elements.initializeElement(at: $0, to: make($0)) }
            initialized = count
        }
    }
}
