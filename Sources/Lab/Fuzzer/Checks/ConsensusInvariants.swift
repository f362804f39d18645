import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthNode
import StarlingExecution
import StarlingKeyValue
import StarlingSansIO
import StarlingStorage

/// A violated invariant.
struct Finding: Hashable, Sendable {
    let kind: ConsensusVerdict.Failure.Kind
    /// One sentence, without its full stop.
    let text: String
}

/// Checks the invariants on a trial's honest instances, and keeps the first violation.
struct ConsensusInvariants {
    private(set) var finding: Finding?
    /// The last common block of two conflicting chains.
    private(set) var forkPoint: ChainHead?
    /// The finalized blocks by height, each with the instance that finalized it first.
    private var finals: [(block: ChainHead, by: Int)] = []
    /// The last reason that an honest engine gave for not producing a block.
    private(set) var lastFailureReport: String?
    private let signatures: TrialSignatures
    /// For each instance, the last block that it imported with embedded non-validator signatures, and when.
    private var forgedImports: [Int: (forgery: Forgery, at: Int)] = [:]

    init(_ signatures: TrialSignatures) { self.signatures = signatures }

    var hasFinalBlocks: Bool { finals.count > 1 }

    mutating func find(_ kind: ConsensusVerdict.Failure.Kind, _ text: String) {
        finding = finding ?? Finding(kind: kind, text: text)
    }

    mutating func note(_ observation: Observation, at replica: Replica) {
        if case .emitted(let event) = observation, case .pluginFailed(let fault) = ChainEvent(payload: event) {
            find(
                replica.network.committee.engine.isLost() ? .endless : .trap,
                "the plugin of \(replica.name) failed: \(fault)")
        }
        guard replica.isHonest else { return }
        switch observation {
        case .finalized(let block):
            if let (forgery, time) = forgedImports[replica.index], replica.network.elapsed - time < Wave.length / 2,
                block.number > replica.chain.finalized?.number ?? 0,
                !signatures.checkedNonValidators.contains(forgery.number)
            {
                let text = "\(replica.name) finalizes \(MessageNames.words(for: block.header)) on importing a block"
                find(.unchecked, text + " whose embedded signatures no node has verified: \(forgery.text)")
            }
            finalized(block, at: replica)
        case .penalized(let other, let clause) where other.isHonest:
            find(.blame, "\(replica.name) penalizes \(other.name) \(clause), though \(other.name) is honest")
        case .emitted(let event as any Accusation):
            let network = replica.network
            guard let index = event.accused.flatMap(network.committee.addresses.firstIndex),
                network.replicas[index].isHonest
            else { return }
            find(.blame, "\(replica.name) accuses \(network.replicas[index].name), which is honest: \(event)")
        case .judged(let message, let verdict): judged(message, verdict, at: replica)
        case .stored(let block, let source?):
            guard let forgery = source.forgery, case .block(let sent) = source.route, sent.hash == block.hash else {
                return
            }
            if forgery.embedsNonValidators { forgedImports[replica.index] = (forgery, replica.network.elapsed) }
            guard forgery.isUnsigned else { return }
            find(
                .unsignedBlock,
                "\(replica.name) accepts a block \(block.number) that anyone could have produced: \(forgery.text)")
        case .complained(let why): lastFailureReport = "\(replica.name) reports: \(why)"
        default: break
        }
    }

    private mutating func finalized(_ block: ChainHead, at replica: Replica) {
        // Walk back to the highest block already known to be final, whose hash covers its ancestors.
        var branch = [block]
        while let last = branch.last, last.number >= finals.count,
            let parent = try? replica.chain.store.head(last.header.parentHash)
        {
            branch.append(parent)
        }
        for block in branch.reversed() {
            guard block.number < finals.count else {
                finals.append((block, replica.index))
                continue
            }
            let (first, index) = finals[Int(block.number)]
            guard first.hash != block.hash else { continue }
            forkPoint = forkPoint ?? lastFinalAncestor(of: block, at: replica)
            let (one, other) = (MessageNames.words(for: first.header), MessageNames.words(for: block.header))
            return index == replica.index
                ? find(.conflict, "\(one) was final at \(replica.name), which reverts it for \(other)")
                : find(
                    .conflict,
                    "\(one) is final at \(replica.network.replicas[index].name), and \(other) at \(replica.name)")
        }
    }

    private func lastFinalAncestor(of block: ChainHead, at replica: Replica) -> ChainHead? {
        sequence(first: block) { try? replica.chain.store.head($0.header.parentHash) }
            .first { finals[Int($0.number)].0.hash == $0.hash }
    }

    /// Checks that verdicts on a topic message agree: a node that accepts it relays it, and a node that rejects it
    /// penalizes the relay.
    private mutating func judged(_ message: Transmission, _ verdict: TopicVerdict, at replica: Replica) {
        if verdict == .accept { message.acceptedBy = message.acceptedBy ?? replica }
        if verdict == .reject { message.rejectedBy = message.rejectedBy ?? replica }
        guard let rejecter = message.rejectedBy else { return }
        if message.sender.isHonest, !message.isRelayed {
            find(.blame, "\(rejecter.name) rejects a \(message.kind) of \(message.sender.name), which is honest")
        } else if let relay = message.sender.isHonest ? message.sender : message.acceptedBy {
            find(
                .disagreement,
                "\(rejecter.name) rejects a \(message.kind) that \(relay.name) accepts, and penalizes it for relaying")
        }
    }

    /// Checks that a node that syncs a day later, from the blocks alone, accepts the chain.
    mutating func checkLateSync(to replica: Replica) {
        let (committee, source) = (replica.network.committee, replica.chain.store)
        let store = ChainStore(MemoryStore())
        guard let rules = committee.engine.driver(committee.genesis, nil)?.rules,
            (try? GenesisState.commit(committee.genesis, into: store)) != nil
        else { return find(.disagreement, "a node without a key can't follow the chain") }
        let blocks = (0..<replica.chain.head.number).compactMap {
            try? source.canonicalHash($0 + 1).flatMap(source.block)
        }
        let importer = ChainImporter(
            chain: store, config: committee.genesis.config, rules: rules, executor: TransferExecutor())
        guard let failure = importer.importBlocks(blocks, now: replica.unixTime + .seconds(86_400)).failure else {
            return
        }
        find(.disagreement, "a node that syncs a day later rejects the chain of \(replica.name) at \(failure.error)")
    }
}
