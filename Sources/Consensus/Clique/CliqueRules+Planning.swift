import Chain
public import ConsensusPort
public import Primitives
public import SansIO
public import Storage

extension CliqueRules {
    /// The plan for the block that `signer` may make after `head`; nil if it may not make that block.
    ///
    /// A signer in turn seals its block at the block's timestamp: one period after the parent's, or now if that is
    /// later. A signer out of turn adds a random delay of up to 500 ms for each signer of a majority, so that the
    /// block in turn usually arrives first (EIP-225).
    ///
    /// - Parameters:
    ///   - vanity: the signer's text for the extra data.
    ///   - proposals: the block votes for a random one of those that have an effect.
    ///   - now: the time of day.
    public func plan(
        after head: ChainHead, chain: ChainStore, signer: Address, vanity: [UInt8] = [],
        proposals: [CliqueProposal] = [], now: Instant, random: inout NodeRandom
    ) throws(ConsensusError) -> CliquePlan? {
        let snapshot = try snapshot(at: head, chain: chain)
        let (earliest, overflow) = head.timestamp.addingReportingOverflow(minInterval(after: head))
        guard snapshot.maySign(signer), !overflow else { return nil }
        let number = head.number + 1
        let inTurn = snapshot.isInTurn(signer, number: number)
        let timestamp = max(earliest, now.unixSeconds)
        var when = max(now, Instant(unixSeconds: timestamp))
        if !inTurn {
            let longest = Self.wiggle.nanoseconds.multipliedReportingOverflow(by: Int64(snapshot.recencyLimit))
            when = when + random.duration(below: .nanoseconds(longest.overflow ? .max : longest.partialValue))
        }
        let isCheckpoint = isCheckpoint(number)
        let vote = isCheckpoint ? nil : vote(proposals, snapshot, &random)
        var draft = BlockDraft(parent: head.hash, timestamp: timestamp, author: signer)
        draft.difficulty = difficulty(of: signer, number: number, snapshot: snapshot)
        draft.beneficiary = vote?.subject ?? Address()
        draft.nonce = vote?.authorizes == true ? CliqueHeader.nonceAuthorize : CliqueHeader.nonceDrop
        draft.extraData = CliqueHeader.extraData(vanity: vanity, signers: isCheckpoint ? snapshot.signers : [])
        draft.allowsEmptyBlock = minInterval(after: head) > 0 && config.createsEmptyBlocks
        return CliquePlan(draft: draft, when: when)
    }

    /// A random one of the proposals that have an effect, and that the chain survives.
    private func vote(
        _ proposals: [CliqueProposal], _ snapshot: CliqueSnapshot, _ random: inout NodeRandom
    ) -> CliqueProposal? {
        let sensible = proposals.filter {
            snapshot.isValidVote(about: $0.subject, authorizes: $0.authorizes)
                && FatalVote.reason(against: $0.subject, adds: $0.authorizes, producers: snapshot.signers) == nil
        }
        return sensible.isEmpty ? nil : sensible[Int(random.next() % UInt64(sensible.count))]
    }
}

/// The block that a signer may make after a head, and the time for it.
public struct CliquePlan: Hashable, Sendable {
    /// The header fields that Clique determines.
    public var draft: BlockDraft
    /// The earliest time of day to build, seal and send the block, including any delay out of turn.
    public var when: Instant
}
