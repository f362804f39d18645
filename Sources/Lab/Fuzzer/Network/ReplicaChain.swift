import DequeModule
import StarlingBlocks
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
package import StarlingStorage

/// The chain of a replica. It runs one operation at a time with the node's `ChainUpdater`, and reports the results to the observer.
///
/// Only the scheduling and the block download are models. Work runs in arrival order, and missing ancestors are read from the
/// sender's store.
package final class ReplicaChain {
    private enum Work {
        case request(ChainRequest)
        case pushed(Block, Transmission)
        /// A pushed block and its missing ancestors, oldest first.
        case fetched([Block], Transmission)
    }

    package private(set) var store = ChainStore(MemoryStore())
    /// No work completes before this time.
    var stalled = Instant(nanoseconds: 0)

    private unowned let replica: Replica
    private var importer: ChainImporter?
    private var queue = Deque<Work>()
    private var tip: ChainTip = ChainTip(head: ChainPort().head, finality: Finalities())
    /// The blocks that the replica has, or that are in flight to it.
    private var expected: Set<Hash32> = []
    /// How often the fetches of each block were cancelled.
    private var cancellations: [Hash32: Int] = [:]

    /// A replica that is missing more blocks than this reports that it is syncing.
    private static let maxLagWithoutSync = 2

    init(of replica: Replica) { self.replica = replica }

    package var head: ChainHead { tip.head }
    var safe: ChainHead? { tip.finality.safe }
    var finalized: ChainHead? { tip.finality.finalized }

    /// Opens the chain on the replica's disk, and returns a host for the engine; nil if the disk can't be read.
    func open(for driver: any ConsensusDriver) -> (any ConsensusHosting)? {
        let genesis = replica.network.committee.genesis
        store = ChainStore(replica.disk)
        guard (try? GenesisState.commit(genesis, into: store)) != nil, let head = try? store.head(),
            let host = try? driver.hosted(head, in: store)
        else { return nil }
        importer = ChainImporter(
            chain: store, config: genesis.config, rules: driver.rules, executor: TransferExecutor())
        tip = ChainTip(head: head, finality: Finalities(safe: host.chain.safe, finalized: host.chain.finalized))
        expected = [head.hash]
        queue.removeAll()
        return host
    }

    /// The producers of a block's child, if the rules report them.
    func producers(after block: ChainHead) -> BlockProducers? {
        try? importer?.rules.producers(after: block, chain: store)
    }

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

    func fetch(_ hash: Hash32) {
        let version = cancellations[hash]
        replica.at(replica.network.now) { self.fetch(hash, version: version, attempts: 120) }
    }

    func cancelFetch(_ hash: Hash32) { cancellations[hash, default: 0] += 1 }

    /// Requests a block from the other replicas until it is stored, the fetch is cancelled, or the attempts are used up.
    private func fetch(_ hash: Hash32, version: Int?, attempts: Int) {
        guard version == cancellations[hash] else { return replica.notify(.fetched(hash, isStored: false)) }
        let isStored = (try? store.contains(hash)) == true
        guard !isStored, attempts > 0 else { return replica.notify(.fetched(hash, isStored: isStored)) }
        for other in replica.network.replicas where other.isRunning && !expects(hash) {
            guard let block = try? other.chain.store.block(hash) else { continue }
            replica.network.send(
                Transmission(.block(block), kind: "block", from: other, isRelayed: true), to: [replica])
        }
        replica.at(replica.network.now + .milliseconds(250)) {
            self.fetch(hash, version: version, attempts: attempts - 1)
        }
    }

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
            let updater: ChainUpdater = ChainUpdater(importer: importer, tip: self.tip, now: self.replica.unixTime)
            switch work {
            case .request(let request): self.perform(request, updater)
            case .pushed(let block, let source): self.check(block, source, updater)
            case .fetched(let blocks, let source): self.add(blocks, source, updater)
            }
            self.queue.removeFirst()
            if !self.queue.isEmpty { self.scheduleFirst() }
        }
    }

    // MARK: Requests

    private func perform(_ request: ChainRequest, _ updater: ChainUpdater) {
        var updater: ChainUpdater = updater
        if case .build = request { updater.targetGasLimit = replica.network.nextGasLimit() }
        // The engine regards the block as final, even if the chain rejects the declaration.
        if case .declare(.finalized, let hash) = request, let block = try? store.head(hash) {
            replica.observe(.finalized(block))
        }
        let update: ChainUpdate = updater.perform(request)
        guard let response = update.response else { return }
        if case .commit(let block) = request { imported([block], update, from: nil) } else { apply(update) }
        switch response {
        case .built(let built, _): replica.observe(.built(built.block))
        case .notBuilt(let error, _): replica.observe(.complained("no block is built: \(error)"))
        case .committed(_, let error?): replica.observe(.complained("it can't commit \(error)"))
        case .committed, .judged, .inserted, .headSet, .headChosen, .declared: break
        }
        // As in a node, the response precedes `chainChanged`.
        replica.notify(.responded(response))
        replica.updateView(to: tip, isSyncing: replica.host?.chain.isSyncing ?? false)
    }

    // MARK: Blocks from peers

    private func check(_ block: Block, _ source: Transmission, _ updater: ChainUpdater) {
        guard (try? store.contains(block.hash)) == false else { return expect(block.hash) }
        var blocks = [block]
        while let parent = blocks.last?.header.parentHash, (try? store.contains(parent)) == false {
            // A real node passes an orphan to the rules. Whatever the result, it learns of the sender's head.
            if blocks.count == 1 {
                _ = try? HeaderCheck(
                    block.header, hash: block.hash, head: head, importer: updater.importer, now: updater.now
                ).run()
            }
            guard let ancestor = try? source.sender.chain.store.block(parent) else {
                expected.remove(block.hash)
                return
            }
            blocks.append(ancestor)
        }
        guard blocks.count > Self.maxLagWithoutSync else { return add(blocks.reversed(), source, updater) }
        enqueue(.fetched(blocks.reversed(), source))
        replica.updateView(to: tip, isSyncing: true)
    }

    private func add(_ blocks: [Block], _ source: Transmission, _ updater: ChainUpdater) {
        let update: ChainUpdate = updater.importBlocks(blocks, known: updater.known)
        imported(blocks, update, from: source)
        if let error = update.outcome.failure?.error, let last = blocks.last {
            switch error.cause {
            case .clock(let due) where due - replica.unixTime <= DelayedBlocks.maxDelay:
                replica.at(replica.wall.moment(of: due)) { self.received(last, source) }
            case .sender where source.forgery == nil:
                replica.observe(.penalized(source.sender, "for \(error)"))
                fallthrough
            default: expected.remove(last.hash)
            }
        }
        replica.updateView(to: tip, isSyncing: false)
    }

    private func imported(_ blocks: [Block], _ update: ChainUpdate, from source: Transmission?) {
        let outcome: ImportOutcome = update.outcome
        let isFinalAtOnce = importer?.rules.isFinalAtOnce ?? false
        // The observer compares new blocks with the previous tip, so they are reported before the update is applied.
        for block in outcome.imported.dropFirst(outcome.knownCount) {
            expect(block.hash)
            replica.observe(.stored(block, source: source))
            if isFinalAtOnce { replica.observe(.finalized(block)) }
        }
        apply(update)
        guard outcome.imported.count > outcome.knownCount else { return }
        replica.network.relay(blocks[outcome.imported.count - 1], from: replica, isRelayed: source != nil)
    }

    private func apply(_ update: ChainUpdate) {
        tip.apply(update)
        guard let head = update.outcome.newHead else { return }
        replica.observe(.headMoved(head, dropped: update.outcome.droppedBlocks))
    }
}
