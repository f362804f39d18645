import StarlingBlocks
import StarlingConsensusAPI
package import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

// Performs the plugin's requests in order. One that needs the disk runs as a job, and later ones wait for it.
extension ProgramConsensus {
    private typealias Outcome = ProgramJobResult.Outcome

    private mutating func run(
        _ name: StaticString, _ node: inout CapabilityContext<Self>, _ work: @escaping @Sendable () throws -> Outcome
    ) {
        isWorking = true
        node.run(name) { ProgramJobResult(catching: work) }
    }

    mutating func load(_ node: inout CapabilityContext<Self>) {
        chain.forkChoice = ForkChoice()
        let records = node.records
        run("load the program's record", &node) { .loaded(try ProgramRecord.load(from: records)) }
    }

    /// Reads the validator set after a new head. Events wait for this job, so the plugin learns of new validators
    /// before the head that introduced them.
    mutating func readSigners(_ node: inout CapabilityContext<Self>) {
        guard Sealing.hasEpochs, !isWorking, exchange(&signersHead, with: chain.head.hash) != chain.head.hash else {
            return
        }
        run("read the validators", &node) { [rules, head = chain.head, store = chain.store] in
            .signers(try rules.signers(after: head, chain: store))
        }
    }

    /// Handles the result of a job, which may belong to an earlier session. The current session hasn't started then, so
    /// the result doesn't affect it, except that a loaded record is valid for it too.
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
                // Later requests rely on the record being saved, so the session ends.
                end(ProgramFault("save: the block \(hash) is unknown"), &node)
            } else {
                tell(.failed(request.name, hash, "the block is unknown"), &node)
            }
        case .checked(let block): if life?.hasStarted == true { request { $0.judge(block) } }
        case .orphan(let header, let hash):
            chain.queries.append(.fetch(header.parentHash, replies: false))
            tell(.failed("judge", hash, "the parent is unknown"), &node)
        case .signers(let signers):
            guard exchange(&rules.signers, with: signers).current != signers.current else { break }
            if life?.hasStarted == true { life?.newValidators = .validators(signers.current) }
            relays = relays.filter { rules.isSigner($0.key) }
            strangers.signersChanged()
            chain.validatorRequests.append(.resume)
        case .event(let event): tell(event, &node)
        case .fault(let fault): end(fault, &node)
        }
        advance(&node)
    }

    private mutating func request(_ body: (inout ChainPort) -> Void) {
        unanswered += 1
        body(&chain)
    }

    /// Performs the first pending request, or starts a job to load a block that the request needs.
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
        case .fetch(let hash, let author):
            life?.fetching[hash, default: 0] += 1
            chain.queries.append(.fetch(hash, from: author.flatMap { relays[$0] }, namedBy: author, replies: true))
        case .cancelFetch(let hash): chain.cancelFetch(hash)
        case .faultBound(let bound):
            let mismatch = bound.mismatch(with: rules.validators.faultBound, title: Self.title)
            if let mismatch { end(ProgramFault(mismatch), &node) }
        case .finality: break
        case .pool: request { $0.listTransactions() }
        case .build(let building):
            var draft = try building.draft(by: ownKey.publicKey.address, rules, listed: life?.listed ?? [:])
            if draft.transactions == nil || draft.allowsSkipping {
                draft.maxTransactionBytes = maxProposalBytes(isRetry: proposedOn == building.parent)
            }
            draft.maxTransactionBytes = min(draft.maxTransactionBytes, Int(clamping: building.maxBytes ?? .max))
            request { $0.build(draft) }
        case .judge:
            run("check a header", &node) { [rules, store = chain.store, now = node.unixTime] in
                try .check(named[0], rules, store, now: now)
            }
        case .send(let sending): try send(sending, named.first, &node)
        case .commit(_, let round, let seals):
            let seals = seals.isEmpty ? [try rules.seal(named[0].header, round: round, by: ownKey)] : seals
            request { $0.commit(named[0].sealed(round: round, seals)) }
        case .setHead(let hash): request { $0.setHead(hash) }
        case .chooseHead(let votes):
            chain.forkChoice.votes = votes
            request { $0.chooseHead() }
        case .declare(let finality, let hash): request { $0.declare(finality, hash) }
        case .ancestors(let hash, let count):
            run("read ancestors", &node) { [store = chain.store] in try .ancestors(of: hash, count: count, store) }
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
            guard !chain.isSuspended else {
                throw ProgramFault("this validator may not sign now; /health says why")
            }
            return key
        }
    }

    /// Signs and sends a message. It must first pass the receivers' checks, so no plugin can get its node penalized.
    private mutating func send(
        _ sending: ProgramRequest.Sending, _ block: Block?, _ node: inout CapabilityContext<Self>
    ) throws(ProgramFault) {
        stamp = max(stamp + 1, UInt64(max(0, node.unixTime.nanoseconds / 1000)))
        let bytes = try ProgramMessage.encoded(sending, block, stamp: stamp, by: ownKey, rules)
        guard try take(bytes, now: node.now) else { throw ProgramFault("this validator exceeds its message limit") }
        sendToValidators(bytes, carrying: sending.hasBody ? block : nil)
    }
}
