import Chain
import ConsensusPort
package import DevP2P
import EthCrypto
import KeyValue
import Primitives
import SansIO
import Storage

/// The result of a job of a `ProgramConsensus`.
package struct ProgramJobResult: Sendable {
    fileprivate enum Outcome: Sendable {
        case loaded(ProgramRecord)
        case saved([Block])
        /// A stored block that the next request names.
        case found(Block)
        /// The store lacks a block that the next request names.
        case missing(Hash32)
        /// The header of a block that is to be judged follows the rules.
        case checked(Block)
        case event(ProgramEvent)
        case fault(ProgramFault)
    }

    fileprivate let outcome: Outcome
}

// The requests of the program, one after the other. One that needs the disk is a job, and the rest waits for it.
extension ProgramConsensus {
    private typealias Outcome = ProgramJobResult.Outcome

    private mutating func run(
        _ name: StaticString, _ node: inout CapabilityContext<Self>, _ work: @escaping @Sendable () throws -> Outcome
    ) {
        isWorking = true
        node.run(name) {
            do { return ProgramJobResult(outcome: try work()) } catch {
                return ProgramJobResult(outcome: .fault(ProgramFault("the node's database failed: \(error)")))
            }
        }
    }

    mutating func load(_ node: inout CapabilityContext<Self>) {
        chain.forkChoice = ForkChoice()
        let records = node.records
        run("load the program's record", &node) { .loaded(try ProgramRecord.load(from: records)) }
    }

    /// A job may be of an earlier life. Then the present one hasn't started, and the result has no effect on it. But a record that
    /// was loaded is as good for it.
    package mutating func jobCompleted(_ result: ProgramJobResult, _ node: inout CapabilityContext<Self>) {
        isWorking = false
        switch result.outcome {
        case .loaded(let record):
            blocks.saved = record.blocks
            life?.state = .loaded(record)
        case .saved(let saved): blocks.saved = saved
        case .found(let block): blocks.keepOwn(block)
        case .missing(let hash):
            guard let request = life?.requests.popFirst() else { break }
            if case .save = request {
                // What follows relies on the record.
                end(ProgramFault("save: the block \(hash) is unknown"), &node)
            } else {
                tell(.failed(request.name, hash, "the block is unknown"), &node)
            }
        case .checked(let block): if life?.hasStarted == true { request { $0.judge(block) } }
        case .event(let event): tell(event, &node)
        case .fault(let fault): end(fault, &node)
        }
        advance(&node)
    }

    private mutating func request(_ body: (inout ChainPort) -> Void) {
        unanswered += 1
        body(&chain)
    }

    /// Carries out the first request of the answer, or looks for a block that it needs.
    mutating func carryOut(_ request: ProgramRequest, _ node: inout CapabilityContext<Self>) {
        var named: [Block] = []
        for hash in request.blocks {
            guard let block = blocks[hash] else {
                let store = chain.store
                return run("find a block", &node) {
                    try store.block(hash).map { .found($0.sealed([])) } ?? .missing(hash)
                }
            }
            named.append(block)
        }
        life?.requests.removeFirst()
        do { try carryOut(request, named, &node) } catch {
            tell(.failed(request.name, named.first?.hash, error), &node)
        }
    }

    private mutating func carryOut(
        _ order: ProgramRequest, _ named: [Block], _ node: inout CapabilityContext<Self>
    ) throws(ProgramFault) {
        switch order {
        case .timer(let name, let after):
            do { try life?.setTimer(name, after: after) } catch { end(error, &node) }
        case .build(let parent, let timestamp, let content, let allowsEmptyBlock):
            var draft = rules.draft(
                on: parent, timestamp: timestamp, author: try ownKey.publicKey.address, content: content)
            draft.allowsEmptyBlock = allowsEmptyBlock
            draft.maxTransactionBytes = maxProposalBytes(isRetry: proposedOn == parent)
            request { $0.build(draft) }
        case .judge: judge(named[0], &node)
        case .send(let sending): try send(sending, named.first, &node)
        case .commit(_, let round, let seals):
            let seals = seals.isEmpty ? [try rules.seal(named[0].header, round: round, by: ownKey)] : seals
            request { $0.commit(named[0].sealed(round: round, seals)) }
        case .setHead(let hash): request { $0.setHead(hash) }
        case .chooseHead(let votes):
            chain.forkChoice.votes = votes
            request { $0.chooseHead() }
        case .declare(let finality, let hash): request { $0.declare(finality, hash) }
        case .ancestors(let hash, let count): readAncestors(of: hash, count: count, &node)
        case .save(let text, _):
            let (record, records) = (ProgramRecord(text: text, blocks: named), node.records)
            run("save the program's record", &node) {
                try record.save(in: records)
                return .saved(named)
            }
        case .mute(let names): life?.muted = names
        case .report(let text): chain.reportFailure(text)
        }
    }

    private var ownKey: PrivateKey {
        get throws(ProgramFault) {
            guard let key else { throw ProgramFault("this node has no validator key (--mine, --miner.key)") }
            guard !chain.isRecovering else {
                throw ProgramFault("this validator was restored, and signs nothing until it is current")
            }
            return key
        }
    }

    /// The chain judges what all consensus share. With the rules' own checks before it, seals are all that a valid block lacks.
    private mutating func judge(_ block: Block, _ node: inout CapabilityContext<Self>) {
        let (rules, store, now) = (rules, chain.store, node.unixTime)
        run("check a header", &node) {
            guard let parent = try store.head(block.header.parentHash) else {
                return .event(.failed("judge", block.hash, "the parent is unknown"))
            }
            do throws(ConsensusError) { try rules.checkUnsealed(block.header, parent: parent, now: now) } catch {
                return .event(.failed("judge", block.hash, error))
            }
            return .checked(block)
        }
    }

    private mutating func readAncestors(of hash: Hash32, count: Int, _ node: inout CapabilityContext<Self>) {
        let store = chain.store
        run("read ancestors", &node) {
            guard var last = try store.head(hash) else {
                return .event(.failed("ancestors", hash, "the block isn't stored"))
            }
            var heads = [last]
            while heads.count < count, last.number > 0, let parent = try store.head(last.header.parentHash) {
                heads.append(parent)
                last = parent
            }
            return .event(.ancestors(Array(heads.prefix(count))))
        }
    }

    /// The message passes the checks of its receivers first, so no program can get its node blamed.
    private mutating func send(
        _ sending: ProgramRequest.Sending, _ block: Block?, _ node: inout CapabilityContext<Self>
    ) throws(ProgramFault) {
        stamp = max(stamp + 1, UInt64(max(0, node.unixTime.nanoseconds / 1000)))
        let bytes = try ProgramMessage.encoded(sending, block, stamp: stamp, by: ownKey, rules)
        guard try take(bytes, now: node.now) else { throw ProgramFault("this validator exceeds its message limit") }
        sendToValidators(bytes, carrying: sending.hasBody ? block : nil)
    }
}
