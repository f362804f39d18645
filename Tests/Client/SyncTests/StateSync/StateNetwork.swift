import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

/// A node that downloads a state, and its peers. Events are delivered in random order.
struct StateNetwork {
    enum Event {
        case response(SnapMessage, Peer)
        case result(StateTask.Result)
    }

    /// The peers' store.
    let server: ChainStore
    /// The node's store.
    let chain = ChainStore(MemoryStore())
    var downloader = Standalone(StateDownloader())
    var random: NodeRandom
    var now = Instant(unixSeconds: 1_000)
    var events: [Event] = []
    var peers: [Peer] = []
    var offences: [ConnectionID: [Offence]] = [:]
    var finished: BlockID?
    var received = 0
    /// The numbers of accounts and slots stored, counting repeats.
    var stored = (accounts: 0, slots: 0)
    /// The number of times that healing will find its access lists missing.
    var missingLists = 0
    /// Whether peers have the access lists that the node asks for.
    var haveLists = true
    /// The reasons for which the download started over.
    var restarts: [String] = []
    /// The size limit of a peer's responses in bytes, if it isn't the default.
    var responseBytes: [ConnectionID: Int] = [:]
    /// The numbers of requests and of credits per peer.
    var asked: [ConnectionID: Int] = [:]
    var credits: [ConnectionID: Int] = [:]
    /// Changes what a peer sends.
    var tamper: (Peer, SnapMessage, inout NodeRandom) -> SnapMessage? = { _, message, _ in message }

    init(
        seed: UInt64, server: ChainStore, peers count: Int = 3, version: UInt64 = 1
    ) {
        random = NodeRandom(seed: seed)
        self.server = server
        peers = (1...count).map { number in
            var peer = Peer.numbered(UInt64(number))
            peer.version = version
            return peer
        }
        for peer in peers { downloader.peerJoined(peer, now: now) }
    }

    /// Disconnects a peer, and drops its undelivered responses.
    mutating func leave(_ peer: Peer) {
        peers.removeAll { $0 == peer }
        downloader.peerLeft(peer, now: now)
        events.removeAll { if case .response(_, peer) = $0 { true } else { false } }
    }

    /// Simulates a crash: only the stored data survives.
    mutating func restart() {
        (downloader, events) = (Standalone(StateDownloader()), [])
        for peer in peers { downloader.peerJoined(peer, now: now) }
    }

    /// Copies the peers' headers to the node, and sets the pivot.
    mutating func follow(_ pivot: StatePivot, keepsState: Bool = false) throws {
        var batch = WriteBatch()
        for number in 0...pivot.block.number {
            guard let hash = try server.canonicalHash(number), try chain.canonicalHash(number) != hash,
                let header = try server.header(hash)
            else { continue }
            batch.put(header: header, hash: hash, totalDifficulty: .zero)
            batch.putCanonical(Block(header: header, body: BlockBody()))
        }
        try chain.store.write(batch, durable: false)
        downloader.begin(keepsState: keepsState, now: now)
        downloader.follow(pivot, now: now)
    }

    /// Whether the downloader's next actions include a request of this kind.
    func isAsked(for id: SnapMessageID) -> Bool {
        var copy = downloader
        return copy.takeActions().contains {
            if case .send(.request(_, let request), _) = $0 { request.id == id } else { false }
        }
    }

    /// Performs the downloader's actions, and delivers one event. Returns false if it is stuck with an incomplete
    /// state.
    mutating func step() throws -> Bool {
        for action in downloader.takeActions() {
            switch action {
            case .send(.request(let id, let request), let peer):
                asked[peer.connection, default: 0] += 1
                let answer = try StateServer(server).response(
                    to: request, id: id, maxBytes: responseBytes[peer.connection] ?? 40_000)
                if let answer = tamper(peer, answer, &random) { events.append(.response(answer, peer)) }
            case .send: Issue.record("the machine serves nothing")
            case .run(let task): events.append(.result(result(of: task)))
            case .report(let offence, let peer): offences[peer.connection, default: []].append(offence)
            case .credit(_, let peer, _, _): credits[peer.connection, default: 0] += 1
            case .fetchLists(let blocks): try fetchLists(of: blocks)
            case .restarted(let why): restarts.append(why)
            case .finished(let block): finished = block
            case .failed(let why): Issue.record("\(why)")
            }
        }
        if let deadline = downloader.deadline { #expect(deadline > now, "there is nothing to do now") }
        guard !events.isEmpty else {
            guard finished == nil, let deadline = downloader.deadline else { return finished != nil }
            now = max(now, deadline)
            downloader.deadlineReached(now: now)
            return true
        }
        now = now + .milliseconds(10)
        switch events.remove(at: Int.random(in: events.indices, using: &random)) {
        case .response(.response(let kind, let id, let items), let peer):
            received += items.count
            downloader.received(kind, requestID: id, items, from: peer, now: now)
        case .response: break
        case .result(let result): downloader.taskCompleted(result, now: now)
        }
        return true
    }

    private mutating func result(of task: StateTask) -> StateTask.Result {
        if case .applyLists = task.work, missingLists > 0 {
            missingLists -= 1
            return StateTask.Result(outcome: .listsMissing([]))
        }
        let result = task.run(on: chain)
        if case .checked(let check, _) = result.outcome {
            stored.accounts += Int(check.counts.accounts)
            stored.slots += Int(check.counts.slots)
        }
        return result
    }

    private func fetchLists(of blocks: [BlockID]) throws {
        var batch = WriteBatch()
        for block in blocks where haveLists {
            guard let list = try server.encodedAccessList(block.hash) else { continue }
            batch.put(accessList: list, number: block.number, hash: block.hash)
        }
        try chain.store.write(batch, durable: false)
    }

    /// Runs until the state is complete.
    mutating func finish(location: SourceLocation = #_sourceLocation) throws -> BlockID {
        for _ in 0..<5_000 where finished == nil { guard try step() else { break } }
        return try #require(finished, "it never ends", sourceLocation: location)
    }
}
