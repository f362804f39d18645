import StarlingBlockImport
import StarlingBlocks
import StarlingConsensusAPI
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// Validates the messages for one height, on a worker thread.
///
/// The signer is recovered first. The rest is decoded and checked only if the signer is a validator within its
/// `VoteBounds`, because a proposal carries a block and two signatures per validator.
struct MessageCheck: Sendable {
    enum Verdict: Hashable, Sendable {
        case valid(VerifiedMessage, by: Address)
        /// Of no use to this node, though other nodes may accept it.
        case useless
        /// Its author has exceeded `VoteBounds`. A later copy may be admitted.
        case throttled
        /// The signature is invalid, so no honest node sends or relays it.
        case unsigned
        case offence(ValidatorOffence.Kind, by: Address)
    }

    let rules: QBFTRules
    /// The parent of the block.
    let parent: ChainHead
    let validators: ValidatorSet
    /// The wall-clock time.
    let now: Instant

    private var height: UInt64 { parent.number + 1 }

    /// Returns the verdict on a message, and the message with only the parts that were checked.
    ///
    /// - Parameter moment: the time on the node's monotonic clock.
    func check(_ entry: MessageQueue.Entry, within bounds: inout VoteBounds, at moment: Instant) -> (
        entry: MessageQueue.Entry, verdict: Verdict
    ) {
        let refusedBefore = bounds.refusedCount
        let verdict = verdict(on: entry.message) { author in
            let isOwn = entry.source.peer.publicKey.address == author
            return bounds.admit(entry.message, by: author, isOwn: isOwn, maxFaulty: validators.maxFaulty, now: moment)
        }
        guard bounds.refusedCount == refusedBefore else { return (entry, .throttled) }
        guard case .valid(let verified, _) = verdict, let message = verified.reencoded, message != entry.message
        else { return (entry, verdict) }
        return (MessageQueue.Entry(message: message, source: entry.source, step: entry.step, isStripped: true), verdict)
    }

    /// - Parameter admits: whether to check a message from this validator further. If not, the verdict is `useless`.
    func verdict(on message: QBFTMessage, admits: (Address) -> Bool = { _ in true }) -> Verdict {
        guard let kind = message.kind, message.height == height else { return .useless }
        do throws(RLPError) {
            var reader = RLPReader(message.payload)
            var list = try reader.readList()
            switch kind {
            case .proposal:
                return try signed(Proposal.self, list, admits) { (author) throws(RLPError) in
                    check(try JustifiedProposal(fields: &list, limit: validators.all.count), by: author)
                }
            case .prepare:
                return try signed(Prepare.self, list, admits) { (author) throws(RLPError) in
                    .valid(.prepare(try Signed(rlp: message.payload)), by: author)
                }
            case .commit:
                return try signed(Commit.self, list, admits) { (author) throws(RLPError) in
                    let commit = try Signed<Commit>(rlp: message.payload).content
                    guard (try? commit.seal.recover(commit.digest))?.address == author else {
                        return .offence(.invalidSeal, by: author)
                    }
                    return .valid(.commit(commit), by: author)
                }
            case .roundChange:
                return try signed(RoundChange.self, list, admits) { (author) throws(RLPError) in
                    check(try JustifiedRoundChange(fields: &list, limit: validators.all.count), by: author)
                }
            }
        } catch {
            // Signed by a validator, whose version may be newer than this one.
            return .useless
        }
    }

    /// Recovers a message's author, and calls `body` if it is a validator that `admits` accepts.
    ///
    /// - Parameter list: the elements of the message.
    private func signed<Content: SignedContent>(
        _ type: Content.Type, _ list: RLPReader, _ admits: (Address) -> Bool,
        _ body: (Address) throws(RLPError) -> Verdict
    ) throws(RLPError) -> Verdict {
        var list = list
        var fields = Content.kind.isWrapped ? try list.readList() : list
        let encoded = try fields.readRaw()
        guard let signature = Signature(try fields.readBytes()),
            let author = Content.kind.author(of: encoded, signature)
        else { return .unsigned }
        return validators.contains(author) && admits(author) ? try body(author) : .useless
    }

    // MARK: Proposals

    private func check(_ proposal: JustifiedProposal, by author: Address) -> Verdict {
        let content = proposal.signed.content
        let (header, round) = (content.block.header, content.round)
        guard author == validators.proposer(after: parent.header, round: round) else { return .useless }
        do throws(ConsensusError) {
            let extra = try rules.check(header, parent: parent, validators: validators)
            guard extra.round == round, extra.seals.isEmpty, let digest = header.bftDigest(round: round) else {
                return .offence(.invalidBlock, by: author)
            }
            try HeaderRules.checkTime(
                header, parent: parent, period: rules.minPeriod(of: header, parent: parent), now: now)
            guard isJustified(proposal, by: author) else { return .offence(.noProof, by: author) }
            return .valid(.proposal(proposal, digest: digest), by: author)
        } catch {
            // A timestamp in the future may be the fault of this node's clock.
            if case .brokenRule = error { return .offence(.invalidBlock, by: author) }
            return .useless
        }
    }

    /// Whether the proposal's round changes and prepares justify its round and its block.
    private func isJustified(_ proposal: JustifiedProposal, by author: Address) -> Bool {
        let content = proposal.signed.content
        let isNew = proposal.prepares.isEmpty && content.block.header.beneficiary == author
        guard content.round > 0 else { return isNew && proposal.roundChanges.isEmpty }
        let changes = proposal.roundChanges.map(\.content)
        guard changes.allSatisfy({ $0.height == height && $0.round == content.round }),
            validators.isQuorum(proposal.roundChanges.map(\.author))
        else { return false }
        guard let newest = changes.compactMap(\.prepared).max(by: { $0.round < $1.round }) else { return isNew }
        return changes.allSatisfy { $0.prepared?.round != newest.round || $0.prepared == newest }
            && isPrepared(content.block, newest, before: content.round, by: proposal.prepares)
    }

    /// Whether the prepares prove that a quorum prepared the block in an earlier round.
    private func isPrepared(
        _ block: Block, _ prepared: RoundChange.Prepared, before round: UInt64, by prepares: [Signed<Prepare>]
    ) -> Bool {
        let expected = Prepare(height: height, round: prepared.round, digest: prepared.digest)
        return prepared.round < round && block.header.bftDigest(round: prepared.round) == prepared.digest
            && prepares.allSatisfy { $0.content == expected } && validators.isQuorum(prepares.map(\.author))
    }

    // MARK: Round changes

    private func check(_ change: JustifiedRoundChange, by author: Address) -> Verdict {
        let content = change.signed.content
        guard content.round > 0 else { return .useless }
        if let prepared = content.prepared {
            guard let proof = change.prepared,
                (try? rules.check(proof.block.header, parent: parent, validators: validators)) != nil,
                isPrepared(proof.block, prepared, before: content.round, by: proof.prepares),
                // No signature covers the body, and the next proposer would propose it.
                BodyRules.brokenRule(of: proof.block.body, header: proof.block.header) == nil
            else { return .offence(.noProof, by: author) }
        }
        return .valid(.roundChange(change), by: author)
    }
}
