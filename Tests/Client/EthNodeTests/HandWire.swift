import StarlingBlocks
import StarlingEthCrypto
import StarlingGossip
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@testable import StarlingDevP2P

/// A few nodes whose connections and clock a test holds in its hands. Jobs run at once.
struct HandWire: KernelLoop {
    /// Whether a message from one node to another arrives.
    typealias Rule = (_ from: Int, _ to: Int, _ message: OutboundMessage) -> Bool

    private struct End: Hashable {
        let node: Int
        let connection: ConnectionID
    }

    var nodes: [NodeCore]
    var now: Instant
    private let keys: [PrivateKey]
    private var others: [End: End] = [:]
    var arrives: Rule = { _, _, _ in true }
    /// What a capability of a user has told, by node, if it tells bytes.
    var notes: [[[UInt8]]] = [[], [], []]
    private(set) var offences: [Offence] = []
    /// Whether a node may end a connection.
    var mayClose = false
    private(set) var closed: [ConnectionID] = []
    /// Whether jobs wait for `runJobs`.
    var holdsJobs = false
    private var heldJobs: [(node: Int, id: JobID, job: Job)] = []
    private let answers = Answers()
    /// What became of what users handed in, by ticket.
    var submitted: [UInt64: Result<Hash32, PoolError>] { answers.values }
    /// Jobs so far, of all nodes.
    private(set) var jobCount = 0

    init(_ nodes: [NodeCore], keys: [PrivateKey], now: Instant) throws {
        self.nodes = nodes
        self.keys = keys
        self.now = now
        for index in nodes.indices { try handle(.start, at: index) }
    }

    /// Connects two nodes that share the capabilities at these places of their lists.
    ///
    /// - Parameter isTab: whether the first node sees the second one as a browser tab.
    mutating func connect(_ first: Int, _ second: Int, sharing places: [Int], isTab: Bool = false) throws {
        let id = ConnectionID(accepted: UInt64(others.count + 1))
        let ends = [
            End(node: first, connection: isTab ? id.markedNonTCP(isBrowser: true) : id),
            End(node: second, connection: id),
        ]
        others[ends[0]] = ends[1]
        others[ends[1]] = ends[0]
        for (end, other) in [(ends[0], ends[1]), (ends[1], ends[0])] {
            let address = Endpoint(ip: .v4(0x0a00_0001 + UInt32(other.node)), port: 30303)
            let hello = PeerHello(
                clientID: "node \(other.node)", p2pVersion: 5, listenPort: 0, capabilities: [], shared: places)
            nodes[end.node].handle(.accepted(end.connection, from: address), now: now)
            nodes[end.node].handle(
                .connection(end.connection, [.identified(keys[other.node].publicKey), .ready(hello)]), now: now)
        }
        try drainEffects()
    }

    /// Ends the connection of two nodes at the first one's end.
    mutating func disconnect(_ first: Int, _ second: Int) throws {
        let end = try #require(others.keys.first { $0.node == first && others[$0]?.node == second })
        try handle(.connection(end.connection, [.closed(.network)]), at: first)
    }

    /// Hands a node a message as if it came from the other end of its connection to `sender`.
    mutating func inject(_ message: OutboundMessage, from sender: Int, to index: Int) throws {
        let end = try #require(others.keys.first { $0.node == index && others[$0]?.node == sender })
        try deliver(message, to: end)
        try drainEffects()
    }

    mutating func submit(_ transaction: Transaction, ticket: UInt64, at index: Int) throws {
        try handle(answers.submission(transaction, ticket), at: index)
    }

    private mutating func finish(_ id: JobID, _ job: Job, of node: Int) {
        job.work()
        nodes[node].handle(.jobCompleted(id), now: now)
    }

    /// Runs the jobs that wait now; those that follow from them wait again.
    mutating func runJobs() throws {
        let jobs = heldJobs
        heldJobs = []
        for (node, id, job) in jobs { finish(id, job, of: node) }
        try drainEffects()
    }

    private mutating func deliver(_ message: OutboundMessage, to end: End) throws {
        let payload = try message.payload.withUnsafeBytes { try Snappy.decompress($0, limit: 1 << 24) }
        let event = ConnectionEvent.message(capability: message.capability, id: message.id, payload: payload)
        nodes[end.node].handle(.connection(end.connection, [event]), now: now)
    }

    mutating func perform(_ effect: KernelEffect, of index: Int) throws {
        switch effect {
        case .run(let id, let job) where holdsJobs: heldJobs.append((index, id, job))
        case .run(let id, let job):
            jobCount += 1
            finish(id, job, of: index)
        case .send(let id, let messages):
            guard let other = others[End(node: index, connection: id)] else { return }
            for message in messages where arrives(index, other.node, message) { try deliver(message, to: other) }
        case .disconnect(let id, _) where mayClose: closed.append(id)
        case .disconnect(let id, let reason): Issue.record("node \(index) closes \(id): \(reason)")
        case .event(.capability(_, let note as [UInt8])): notes[index].append(note)
        case .event(.offence(_, let offence)): offences.append(offence)
        case .reply(let reply): reply()
        case .demandAnswer, .sendDatagram, .dial, .pause, .resume, .resolve, .resolveTexts, .sendMulticast, .event,
            .topicEvent, .reach, .socket:
            break
        }
    }
}
