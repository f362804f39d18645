import Chain
import DevP2P
import EthWire
import KeyValue
import Primitives
import SansIO
import Storage
import Testing

@testable import Sync

/// A node that fetches a state, and its peers. What happens next is random.
struct StateNetwork {
    enum Event {
        case response(SnapMessage, Peer)
        case result(StateTask.Result)
    }

    /// What the peers have.
    let server: ChainStore
    /// What the node has.
    let chain = ChainStore(MemoryStore())
    var machine = StateDownloader()
    var random: NodeRandom
    var now = Instant(unixSeconds: 1_000)
    var events: [Event] = []
    var peers: [Peer] = []
    var offences: [ConnectionID: [Offence]] = [:]
    var finished: BlockID?
    var received = 0
    /// The numbers of accounts and slots that were stored, each time that they were.
    var stored = (accounts: 0, slots: 0)
    /// How often the access lists aren't here yet that would repair the state.
    var missingLists = 0
    /// Whether peers have the access lists that the node asks for.
    var haveLists = true
    /// Why the state was fetched anew.
    var restarts: [String] = []
    /// The size of a peer's answers in bytes, if it isn't the usual one.
    var answerBytes: [ConnectionID: Int] = [:]
    /// How often each peer was asked, and how often it got credit.
    var asked: [ConnectionID: Int] = [:]
    var credits: [ConnectionID: Int] = [:]
    /// Changes what a peer sends.
    var lie: (Peer, SnapMessage, inout NodeRandom) -> SnapMessage? = { _, message, _ in message }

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
        for peer in peers { machine.peerJoined(peer, now: now) }
    }

    /// A peer disconnects. What it has sent before may still come.
    mutating func leave(_ peer: Peer) {
        peers.removeAll { $0 == peer }
        machine.peerLeft(peer, now: now)
        events.removeAll { if case .response(_, peer) = $0 { true } else { false } }
    }

    /// The process dies: what it has written stays.
    mutating func restart() {
        (machine, events) = (StateDownloader(), [])
        for peer in peers { machine.peerJoined(peer, now: now) }
    }

    /// The node has the headers that its peers have, and wants the state of this block.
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
        machine.begin(keepsState: keepsState, now: now)
        machine.follow(pivot, now: now)
    }

    /// Carries out what the machine wants, and one thing that comes of it; false if there is nothing to do, and the state isn't
    /// here.
    mutating func step() throws -> Bool {
        for action in machine.takeActions() {
            switch action {
            case .send(.request(let id, let request), let peer):
                asked[peer.connection, default: 0] += 1
                let answer = try StateServer(server).response(
                    to: request, id: id, maxBytes: answerBytes[peer.connection] ?? 40_000)
                if let answer = lie(peer, answer, &random) { events.append(.response(answer, peer)) }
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
        if let deadline = machine.deadline { #expect(deadline > now, "there is nothing to do now") }
        guard !events.isEmpty else {
            guard finished == nil, let deadline = machine.deadline else { return finished != nil }
            now = max(now, deadline)
            machine.deadlineReached(now: now)
            return true
        }
        now = now + .milliseconds(10)
        switch events.remove(at: Int.random(in: events.indices, using: &random)) {
        case .response(.response(let kind, let id, let items), let peer):
            received += items.count
            machine.received(kind, requestID: id, items, from: peer, now: now)
        case .response: break
        case .result(let result): machine.taskCompleted(result, now: now)
        }
        return true
    }

    private mutating func result(of task: StateTask) -> StateTask.Result {
        if case .followLists = task.work, missingLists > 0 {
            missingLists -= 1
            return StateTask.Result(outcome: .listsMissing([]))
        }
        let result = task.run(on: chain)
        if case .checked(let check, _, _) = result.outcome {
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

    /// Goes on until the state of a block is here.
    mutating func finish(location: SourceLocation = #_sourceLocation) throws -> BlockID {
        for _ in 0..<5_000 where finished == nil { guard try step() else { break } }
        return try #require(finished, "it never ends", sourceLocation: location)
    }
}
