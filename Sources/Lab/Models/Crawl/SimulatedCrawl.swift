import Dispatch
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingVirtualNetwork

/// The real `NodeSurvey` in a network of `CrawledNode`s, in virtual time.
///
/// The crawler runs on the calling thread. Contacted nodes compute their responses on other threads. If a response
/// isn't ready at its earliest virtual arrival time, the calling thread computes it or waits. So the result doesn't
/// depend on scheduling.
struct SimulatedCrawl {
    private enum Event {
        /// The earliest time at which a node's response can arrive.
        case answer(from: Int)
        case arrival([UInt8], from: Int)
    }

    private static let start = Instant(unixSeconds: 1_800_000_000)

    private let network: CrawledNetwork
    private let places: [Endpoint: Int]
    /// Nil for nodes that are dead, and for those that the crawler has finished with.
    private var nodes: [CrawledNode?]
    private var survey: NodeSurvey
    /// The nodes' links, followed by the crawler's.
    private var links: VirtualNetwork
    private var queue = EventQueue<Event>()
    private var result: CrawlResult
    private var trace = Keccak256()

    init(_ scenario: CrawlScenario) {
        (network, nodes) = CrawledNetwork.make(scenario, now: Self.start)
        places = Dictionary(uniqueKeysWithValues: network.contacts.enumerated().map { ($1.udpEndpoint, $0) })
        links = VirtualNetwork(LinkModel(loss: scenario.loss), seed: scenario.seed)
        for _ in 0...nodes.count { links.add(now: Self.start) }
        var random = CrawledNetwork.Stream.crawler.random(scenario.seed)
        let survey = try? NodeSurvey(
            key: .generate(using: &random), version: .v5, udpPort: network.crawler.port, reachable: .v4,
            isCrawling: true, random: random.fork(), now: Self.start)
        guard let survey else { preconditionFailure("a record without entries is small enough") }
        self.survey = survey
        result = CrawlResult(alive: nodes.count { $0 != nil })
    }

    /// Runs until the last visit has ended.
    mutating func run(_ progress: (CrawlResult) -> Void) -> CrawlResult {
        survey.visit(network.start, now: Self.start)
        carryOut(Self.start)
        var told = Self.start
        while case let now = min(queue.nextMoment ?? .distantFuture, survey.deadline ?? .distantFuture),
            now != .distantFuture
        {
            if queue.nextMoment == now, let (_, event) = queue.next() {
                handle(event, now)
            } else {
                survey.deadlineReached(now: now)
            }
            carryOut(now)
            guard now - told >= .seconds(1) else { continue }
            told = now
            progress(result)
        }
        result.trace = trace.digest()
        return result
    }

    private mutating func handle(_ event: Event, _ now: Instant) {
        switch event {
        case .arrival(let bytes, let place):
            result.received.count(bytes)
            survey.receive(bytes[...], from: network.contacts[place].udpEndpoint, now: now)
        case .answer(let place):
            for datagram in nodes[place]?.takeAnswers(in: network) ?? [] {
                let arrivals = links.sendDatagram(datagram.bytes.count, from: place, to: nodes.count, now: datagram.at)
                for arrival in arrivals { queue.insert(.arrival(datagram.bytes, from: place), at: arrival) }
            }
        }
    }

    private mutating func carryOut(_ now: Instant) {
        for effect in survey.takeEffects() {
            switch effect {
            case .send(let bytes, let endpoint):
                result.sent.count(bytes)
                withUnsafeBytes(of: now.nanoseconds.littleEndian) { trace.update($0) }
                trace.update(bytes)
                if let place = places[endpoint] { send(bytes, to: place, now) }
            case .visited(let visit):
                if visit.latency == nil { result.silent += 1 } else { result.found += 1 }
                result.duration = now - Self.start
                if let place = places[visit.contact.udpEndpoint] { nodes[place] = nil }
            case .notFound: break
            }
        }
    }

    private mutating func send(_ bytes: [UInt8], to place: Int, _ now: Instant) {
        guard let node = nodes[place] else { return }
        for arrival in links.sendDatagram(bytes.count, from: nodes.count, to: place, now: now) {
            node.receive(CrawledNode.Datagram(bytes: bytes, at: arrival))
            DispatchQueue.global().async { [network] in node.work(in: network) }
            queue.insert(.answer(from: place), at: arrival + links.distance(place, nodes.count))
        }
    }
}
