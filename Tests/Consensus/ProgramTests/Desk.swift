import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Synchronization
import Testing

@testable import StarlingEngines

/// Four validators.
enum Committee {
    static let keys = (0..<4).map(DevAccounts.signerKey).sorted { $0.publicKey.address < $1.publicKey.address }
    static let accounts = keys.map(\.publicKey.address)
    static let start: UInt64 = 1_760_000_000

    static func genesis(_ plugin: any ConsensusPlugin.Type = ProgramConsensus<QuorumSealing>.self) -> Genesis {
        var genesis = Genesis.devnet(signers: accounts, period: 1, timestamp: start)
        plugin.configure(&genesis, producers: accounts, period: 1)
        genesis.setAlloc([])
        return genesis
    }
}

/// One driver with its chain, whose program is the test. Jobs wait for `work`.
final class Desk {
    typealias Object = [String: Any]

    private final class Link: ProgramLink {
        let state = Mutex((events: [[UInt8]](), answer: "[]"))

        func answer(to event: [UInt8]) -> [UInt8] {
            state.withLock { state in
                defer { state = (state.events + [event], "[]") }
                return Array(state.answer.utf8)
            }
        }

        func close() {}
    }

    let chain: ChainStore
    let rules: ProgramRules
    var now = Instant(unixSeconds: Committee.start + 100)
    private(set) var published: [[UInt8]] = []
    private(set) var faults: [String] = []
    private var verdict: TopicVerdict?
    private var host: any ConsensusHosting
    private var jobs: [Job] = []
    private let link = Link()
    private let genesis: Genesis

    /// - Parameter chain: that of an earlier life.
    init(_ validator: Int = 0, genesis: Genesis = Committee.genesis(), chain: ChainStore? = nil) throws {
        self.genesis = genesis
        self.chain = chain ?? ChainStore(MemoryStore())
        if chain == nil { try GenesisState.commit(genesis, into: self.chain) }
        let key = Committee.keys[validator]
        var driver: any ProgramPlugin =
            if let solo = ProgramConsensus<AuthorSealing>(genesis: genesis, key: key) { solo } else {
                try #require(ProgramConsensus<QuorumSealing>(genesis: genesis, key: key))
            }
        driver.link = link
        rules = try #require(driver.rules as? ProgramRules)
        let head = try self.chain.head()
        host = try driver.hosted(#require(head), in: self.chain)
        with { $0.take(.started, &$1) }
        work()
    }

    var head: ChainHead { host.chain.head }

    var builder: BlockBuilder {
        BlockBuilder(
            chain: chain, config: genesis.config, executor: TransferExecutor(), targetGasLimit: genesis.gasLimit)
    }

    /// The lines that the program has got since the last call.
    func lines() -> [[UInt8]] {
        link.state.withLock { state in
            defer { state.events = [] }
            return state.events
        }
    }

    /// The same as objects, without the events by which `answer` gets the word.
    func events() throws -> [Object] {
        try lines().map { try #require(try JSONSerialization.jsonObject(with: Data($0)) as? Object) }
            .filter { $0["event"] as? String != "transactions" }
    }

    /// The program answers an event with this line.
    func answer(_ line: String, isWorking: Bool = true) {
        link.state.withLock { $0.answer = line }
        with { $0.handle(.transactionsReady, &$1) }
        if isWorking { work() }
    }

    /// Starts another session, whose first answer is this line.
    func restartProgram(answering line: String) {
        link.state.withLock { $0.answer = line }
        with { $0.take(.started, &$1) }
        work()
    }

    /// The events that follow from these requests.
    @discardableResult
    func ask(_ requests: Object...) throws -> [Object] {
        _ = lines()
        answer(String(decoding: try JSONSerialization.data(withJSONObject: requests), as: UTF8.self))
        return try events()
    }

    /// The hash of a new block.
    func build(on parent: String? = nil, after seconds: UInt64 = 1, content: Any = NSNull()) throws -> String {
        let events = try ask([
            "request": "build", "parent": parent ?? "\(head.hash)", "timestamp": Committee.start + seconds,
            "content": content,
        ])
        return try #require((events.first?["block"] as? Object)?["hash"] as? String)
    }

    /// The bytes of a message with these members.
    func send(_ members: Object) throws -> [UInt8] {
        try ask(members.merging(["request": "send", "kind": "note"]) { own, _ in own })
        let last = published.popLast()
        return try #require(last)
    }

    @discardableResult
    func receive(_ bytes: [UInt8]) -> TopicVerdict? {
        let key = Committee.keys[3].publicKey
        let peer = Peer(
            connection: ConnectionID(rawValue: 1), id: key.nodeID, publicKey: key, isInbound: true, clientID: "test",
            endpoint: Endpoint(ip: .loopback, port: 1))
        let message = TopicMessage(topic: Topic("program/messages"), id: TopicMessageID(0, 0), bytes: bytes, from: peer)
        with { $0.take(.topicMessage(message), &$1) }
        return verdict.take()
    }

    /// The message as the program gets it.
    func message(_ bytes: [UInt8]) throws -> Object {
        _ = lines()
        #expect(receive(bytes) == .accept)
        return try #require(try events().first?["message"] as? Object)
    }

    func wait(_ duration: Duration) {
        now = now + duration
        with { $0.take(.deadlineReached, &$1) }
    }

    func work() {
        while !jobs.isEmpty {
            let job = jobs.removeFirst()
            job.work()
            with { $0.take(.jobCompleted(ticket: job.ticket), &$1) }
        }
    }

    private func with(_ body: (inout any ConsensusHosting, inout HostContext<any Sendable>) -> Void) {
        var context = HostContext<any Sendable>(now: now, random: NodeRandom(seed: 1), store: chain.store)
        body(&host, &context)
        for effect in context.effects {
            switch effect {
            case .run(let job): jobs.append(job)
            case .topic(.judge(_, let verdict)): self.verdict = verdict
            case .event(let event): faults.append("\(event)")
            default: break
            }
        }
        for case .send(let bytes, _) in host.takeValidatorRequests() { published.append(bytes) }
        for request in host.takeRequests() {
            guard let response = response(to: request) else { continue }
            with { $0.handle(.chainChanged, &$1) }
            with { $0.handle(.responded(response), &$1) }
        }
    }

    private func response(to request: ChainRequest) -> ChainResponse? {
        var importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: TransferExecutor())
        importer.forkChoice = host.chain.forkChoice
        defer { host.chain.head = (try? chain.head()) ?? head }
        switch request {
        case .build(let draft):
            guard let parent = try? chain.head(draft.parent),
                let built = try? builder.build(on: parent, transactions: [], draft: draft)
            else { return .notBuilt(.unknownParent, draft) }
            return .built(built, draft)
        case .judge(let block):
            do { _ = try importer.judge(block, known: ImportKnowledge()) } catch {
                return .judged(block, ImportError(number: block.number, hash: block.hash, reason: error))
            }
            return .judged(block, nil)
        case .commit(let block): return .committed(block, importer.importBlocks([block], now: now).failure?.error)
        case .setHead(let hash): return .headSet(hash, importer.setHead(hash, now: now).failure?.error)
        case .chooseHead:
            let tip = ChainTip(head: head, finality: Finalities())
            return ChainUpdater(importer: importer, tip: tip, now: now).perform(request).response
        case .declare, .insert, .reportFailure: return nil
        }
    }
}

extension [Desk.Object] {
    var names: [String] { compactMap { $0["event"] as? String } }
}
