import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

extension CliqueRules {
    /// Plans the block that `signer` may produce after `head`; nil if it may not sign that block.
    ///
    /// The in-turn signer seals its block at the block's timestamp: one period after the parent's, or now if that is
    /// later. An out-of-turn signer adds a random delay of up to 500 ms times `CliqueSnapshot.recencyLimit`, so that
    /// the in-turn block usually arrives first (EIP-225).
    ///
    /// - Parameters:
    ///   - vanity: the signer's text for the extra data.
    ///   - proposals: this node's proposals. The block votes for a random one that has an effect.
    ///   - now: the wall-clock time.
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

    /// Returns a random proposal that has an effect and wouldn't halt the chain.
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

/// The block that a signer may produce after a head, and when to produce it.
public struct CliquePlan: Hashable, Sendable {
    /// The header fields that Clique determines.
    public var draft: BlockDraft
    /// The earliest wall-clock time to build, seal and send the block, including any out-of-turn delay.
    public var when: Instant
}
