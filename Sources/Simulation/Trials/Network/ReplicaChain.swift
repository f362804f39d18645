import Chain
import Consensus
import DequeModule
import EthNode
import Execution
import KeyValue
import Primitives
import SansIO
import Simulator
package import Storage

/// The chain of an instance. Like that of a node, it does one thing at a time: a request of the driver, or blocks of others.
package final class ReplicaChain {
    private enum Work {
        case request(ChainRequest)
        case pushed(Block, Transmission)
        /// Blocks that lead to a pushed one, the oldest first.
        case fetched([Block], Transmission)
    }

    package private(set) var store = ChainStore(MemoryStore())
    package private(set) var head = ChainPort().head
    private(set) var safe: ChainHead?
    private(set) var finalized: ChainHead?
    /// No work ends before this moment.
    var stalled = Instant(nanoseconds: 0)

    private unowned let replica: Replica
    private var importer: ChainImporter?
    private var queue = Deque<Work>()
    /// The results of executing the last blocks that were built or judged.
    private var known = ImportKnowledge()
    /// The blocks that it has, and those that are on their way to it.
    private var expected: Set<Hash32> = []

    /// A node that lacks more blocks than this says that it syncs.
    private static let maxUnnoticedLag = 2
    /// How long a node keeps a block that is ahead of its clock.
    private static let maxDelay = Duration.seconds(15)

    init(of replica: Replica) { self.replica = replica }

    /// Reads what the disk has kept.
    func open(for driver: any ConsensusDriver) -> (any ConsensusHosting)? {
        let genesis = replica.network.committee.genesis
        store = ChainStore(replica.disk)
        guard (try? GenesisState.commit(genesis, into: store)) != nil, let head = try? store.head(),
            let host = try? driver.hosted(head, in: store)
        else { return nil }
        importer = ChainImporter(
            chain: store, config: genesis.config, rules: driver.rules, executor: TransferExecutor())
        (self.head, expected, known) = (head, [head.hash], ImportKnowledge())
        readFinalities()
        queue.removeAll()
        return host
    }

    /// Who makes the next block, if the rules say so.
    var producers: BlockProducers? { try? importer?.rules.producers(after: head, chain: store) }

    func release() { queue.removeAll() }

    func expect(_ hash: Hash32) { expected.insert(hash) }

    func expects(_ hash: Hash32) -> Bool { expected.contains(hash) }

    // MARK: The queue

    func enqueue(_ request: ChainRequest, _ reaction: inout Fingerprint) {
        reaction.add(Mirror(reflecting: request).children.first?.label ?? "")
        if case .reportFailure(let why) = request { return replica.observe(.complained(why)) }
        enqueue(.request(request))
    }

    func received(_ block: Block, _ source: Transmission) { enqueue(.pushed(block, source)) }

    private func enqueue(_ work: Work) {
        queue.append(work)
        if queue.count == 1 { scheduleFirst() }
    }

    private func scheduleFirst() {
        replica.at(max(replica.network.now + Replica.workTime, stalled)) {
            guard let work = self.queue.first, var importer = self.importer, let port = self.replica.host?.chain else {
                return
            }
            importer.forkChoice = port.forkChoice
            switch work {
            case .request(let request): self.carryOut(request, importer)
            case .pushed(let block, let source): self.check(block, source, importer)
            case .fetched(let blocks, let source): self.add(blocks, source, importer)
            }
            self.queue.removeFirst()
            if !self.queue.isEmpty { self.scheduleFirst() }
        }
    }

    // MARK: Requests

    private func carryOut(_ request: ChainRequest, _ importer: ChainImporter) {
        let now = replica.unixTime
        let response: ChainResponse
        switch request {
        case .build(let draft): response = build(draft, importer)
        case .judge(let block):
            do throws(ImportError.Reason) {
                keep(try importer.judge(block, known: known))
                response = .judged(block, nil)
            } catch {
                response = .judged(block, ImportError(number: block.number, hash: block.hash, reason: error))
            }
        case .commit(let block):
            let outcome = importer.importBlocks([block], known: known, durable: true, now: now)
            imported([block], outcome, from: nil)
            response = .committed(block, outcome.failure?.error)
        case .insert(let handed):
            let outcome = importer.insert(handed.block, known: known, now: now)
            response = .inserted(handed.block, isVerified: outcome.failure == nil, outcome.failure?.error)
        case .setHead(let hash):
            let outcome = importer.setHead(hash, now: now)
            if let head = outcome.newHead { moved(to: head, outcome) }
            response = .headSet(hash, outcome.failure?.error)
        case .declare(let finality, let hash):
            // The driver holds it to be final, whatever the chain answers.
            if finality == .finalized, let block = try? store.head(hash) { replica.observe(.finalized(block)) }
            do throws(ImportError.Reason) {
                try importer.declare(finality, hash)
                readFinalities()
                response = .declared(finality, hash, nil)
            } catch {
                response = .declared(finality, hash, ImportError(number: 0, hash: hash, reason: error))
            }
        case .reportFailure: return
        }
        if case .committed(_, let error?) = response { replica.observe(.complained("it can't commit \(error)")) }
        // In the order of a node: the driver hears the response first.
        replica.tell(.responded(response))
        show(isSyncing: replica.host?.chain.isSyncing ?? false)
    }

    private func build(_ draft: BlockDraft, _ importer: ChainImporter) -> ChainResponse {
        let builder = BlockBuilder(
            chain: store, config: importer.config, executor: TransferExecutor(),
            targetGasLimit: replica.network.nextGasLimit())
        do throws(BuildError) {
            guard let parent = try? store.head(draft.parent) else { throw .unknownParent }
            let built = try builder.build(on: parent, transactions: [], draft: draft)
            keep(built.execution)
            replica.observe(.built(built.block))
            return .built(built, draft)
        } catch {
            replica.observe(.complained("no block is built: \(error)"))
            return .notBuilt(error, draft)
        }
    }

    private func keep(_ execution: BlockExecution) { known.executions = known.executions.suffix(1) + [execution] }

    // MARK: Blocks of others

    private func check(_ block: Block, _ source: Transmission, _ importer: ChainImporter) {
        guard (try? store.contains(block.hash)) == false else { return expect(block.hash) }
        var blocks = [block]
        while let parent = blocks.last?.header.parentHash, (try? store.contains(parent)) == false {
            // A node asks the rules about an orphan. Whatever they say, it learns of the sender's head.
            if blocks.count == 1 {
                _ = try? HeaderCheck(
                    block.header, hash: block.hash, head: head, importer: importer, now: replica.unixTime
                ).run()
            }
            guard let ancestor = try? source.sender.chain.store.block(parent) else {
                expected.remove(block.hash)
                return
            }
            blocks.append(ancestor)
        }
        guard blocks.count > Self.maxUnnoticedLag else { return add(blocks.reversed(), source, importer) }
        enqueue(.fetched(blocks.reversed(), source))
        show(isSyncing: true)
    }

    private func add(_ blocks: [Block], _ source: Transmission, _ importer: ChainImporter) {
        let outcome = importer.importBlocks(blocks, known: known, now: replica.unixTime)
        imported(blocks, outcome, from: source)
        if let error = outcome.failure?.error, let last = blocks.last {
            switch error.cause {
            case .clock(let due) where due - replica.unixTime <= Self.maxDelay:
                replica.at(replica.wall.moment(of: due)) { self.received(last, source) }
            case .sender where source.forgery == nil:
                replica.observe(.blamed(source.sender, "for \(error)"))
                fallthrough
            default: expected.remove(last.hash)
            }
        }
        show(isSyncing: false)
    }

    private func imported(_ blocks: [Block], _ outcome: ImportOutcome, from source: Transmission?) {
        let isFinalAtOnce = importer?.rules.isFinalAtOnce ?? false
        for block in outcome.imported.dropFirst(outcome.knownCount) {
            expect(block.hash)
            replica.observe(.stored(block, source: source))
            if isFinalAtOnce { replica.observe(.finalized(block)) }
        }
        if let head = outcome.newHead { moved(to: head, outcome) }
        guard outcome.imported.count > outcome.knownCount else { return }
        replica.network.relay(blocks[outcome.imported.count - 1], from: replica, isRelayed: source != nil)
    }

    private func moved(to head: ChainHead, _ outcome: ImportOutcome) {
        self.head = head
        readFinalities()
        replica.observe(.headMoved(head, dropped: outcome.droppedBlocks))
    }

    private func readFinalities() { (safe, finalized) = (try? store.newest(.safe), try? store.newest(.finalized)) }

    /// Tells the driver if the chain isn't as it has seen it.
    private func show(isSyncing: Bool) {
        guard let port = replica.host?.chain else { return }
        guard
            port.head.hash != head.hash || port.isSyncing != isSyncing || port.safe?.hash != safe?.hash
                || port.finalized?.hash != finalized?.hash
        else { return }
        replica.show { ($0.head, $0.isSyncing, $0.safe, $0.finalized) = (head, isSyncing, safe, finalized) }
    }
}
