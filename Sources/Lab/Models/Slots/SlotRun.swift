import StarlingDevP2P
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO

/// One run of a `SlotScenario`, in steps of a second.
struct SlotRun {
    /// The number of new IDs that the attacker presents per second. More would change little, because dial candidates
    /// are drawn by network group.
    private static let idsPerSecond = 5
    /// The time between two blocks, and between two new transactions of each hostile peer.
    private static let blockSeconds = 12
    /// The time for which the node runs without an attacker before a restart.
    private static let earlierSeconds = 300

    private let scenario: SlotScenario
    private let honest: [NodeContact]
    private var random: NodeRandom
    private var book: PeerBook
    private var now = Instant(unixSeconds: 1_760_000_000)
    private var isAttacked = true
    private var hostile: Set<NodeID> = []
    /// The dialed peers.
    private var peers: [ConnectionID: NodeID] = [:]
    private var connectionCount: UInt64 = 0

    init(_ scenario: SlotScenario) {
        self.scenario = scenario
        var random = NodeRandom(seed: scenario.seed, stream: 0x736c_6f74)
        honest = (0..<scenario.honest).map { _ in
            let group = UInt32.random(in: 0..<250, using: &random)
            let host = UInt32.random(in: 1..<65_535, using: &random)
            return Self.contact(.v4(0x3200_0000 + group << 16 + host), &random)
        }
        book = Self.book(&random, now: now)
        self.random = random
    }

    /// Returns a peer book with the `minDialed` of `NodeCore`, and otherwise the default limits.
    private static func book(_ random: inout NodeRandom, now: Instant) -> PeerBook {
        var limits = PeerLimits()
        limits.minDialed = 8
        return PeerBook(limits: limits, localID: NodeID(), random: random.fork(), now: now)
    }

    private static func contact(_ ip: IPAddress, _ random: inout NodeRandom) -> NodeContact {
        let key = PublicKey(random.bytes(PublicKey.byteCount)) ?? PublicKey()
        return NodeContact(publicKey: key, ip: ip, udpPort: 30_303, tcpPort: 30_303)
    }

    var honestShare: Double {
        peers.isEmpty ? 0 : Double(peers.values.count { !hostile.contains($0) }) / Double(peers.count)
    }

    /// Runs the node without an attacker for `earlierSeconds`, then restarts it with its stored peer records.
    mutating func restart() {
        isAttacked = false
        for second in 0..<Self.earlierSeconds { step(second) }
        let records = book.collectRecords(now: now)
        book = Self.book(&random, now: now)
        _ = book.restore(records, now: now)
        peers = [:]
        isAttacked = true
    }

    mutating func step(_ second: Int) {
        now = now + .seconds(1)
        if isAttacked { nameHostile(second) }
        // The attacker's pings arrive before the first lookup has found any honest node.
        if !isAttacked || second >= 5 {
            for _ in 0..<scenario.foundPerSecond {
                if let contact = honest.randomElement(using: &random) { book.addCandidate(contact, now: now) }
            }
        }
        book.deadlineReached(now: now)
        removeDisconnected()
        var count = connectionCount
        let targets = book.startDials(now: now) {
            count += 1
            return ConnectionID(rawValue: count)
        }
        connectionCount = count
        for target in targets { dial(target) }
        credit(second)
        removeDisconnected()
    }

    /// Adds the attacker's new node IDs to the dial candidates.
    private mutating func nameHostile(_ second: Int) {
        let isListed = scenario.attack == .nodeList
        guard !isListed || second == 0 else { return }
        for number in 0..<(isListed ? scenario.addresses : Self.idsPerSecond) {
            let place = UInt32((second * Self.idsPerSecond + number) % scenario.addresses)
            let isCrowded = scenario.attack == .oneSubnet
            let contact = Self.contact(.v4(0x5000_0001 + (isCrowded ? place : place << 16)), &random)
            hostile.insert(contact.id)
            book.addCandidate(contact, from: isListed ? .nodeList(NodeID()) : .discv4, now: now)
        }
    }

    private mutating func dial(_ target: DialTarget) {
        let (id, connection) = (target.id, target.connection)
        guard book.identified(connection, as: target.publicKey, now: now) == nil,
            book.greeted(connection, now: now) == nil
        else { return }
        guard hostile.contains(id) || Double.random(in: 0..<1, using: &random) < scenario.freeShare else {
            return book.disconnected(connection, .remote(.tooManyPeers), now: now)
        }
        if book.connected(connection, now: now) == nil { peers[connection] = id }
    }

    /// Credits peers once per block. One honest peer delivers the block first. All peers deliver new transactions, but
    /// blocks include only some of those from honest peers.
    private mutating func credit(_ second: Int) {
        guard second % Self.blockSeconds == 0 else { return }
        let connections = peers.keys.sorted()
        let honest = connections.filter { peers[$0].map { !hostile.contains($0) } ?? false }
        if let first = honest.randomElement(using: &random) { book.credit(.firstBlock, to: first, now: now) }
        for connection in honest where Int.random(in: 0..<8, using: &random) == 0 {
            book.credit(.includedTransaction, to: connection, now: now)
        }
        for connection in connections { book.credit(.firstTransaction, to: connection, now: now) }
    }

    private mutating func removeDisconnected() {
        for effect in book.takeEffects() {
            if case .disconnect(let connection, _) = effect { peers[connection] = nil }
        }
    }
}
