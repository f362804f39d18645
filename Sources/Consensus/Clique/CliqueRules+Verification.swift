public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingPrimitives
public import StarlingSansIO
public import StarlingStorage

extension CliqueRules {
    /// Checks the rules of go-ethereum's `verifyHeader`, in a different order. The seal is checked before any ancestor
    /// is read, because anyone can create a header without a valid seal. The clock is checked last, so that only
    /// authorized signers' blocks are queued as future blocks.
    @discardableResult
    public func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        try checkFields(header)
        try checkParent(header, parent: parent)
        let signer = try CliqueHeader.signer(of: header)
        let before = try snapshot(at: parent, for: signer, chain: chain)
        if isCheckpoint(header.number), CliqueHeader.signers(header.extraData) != before.signers {
            throw .brokenRule(.checkpointSigners)
        }
        var after = before
        try after.apply(header, hash: header.hash, signer: signer, epoch: config.epoch)
        guard header.difficulty == difficulty(of: signer, number: header.number, snapshot: before) else {
            throw .brokenRule(.difficulty)
        }
        let due = Instant(unixSeconds: header.timestamp)
        guard due <= now + Self.maxClockDrift else { throw .futureBlock(until: due) }
        return VerifiedHeader(author: signer, records: try records(of: after, parent: parent, chain: chain))
    }

    /// The header's signer, if it is authorized at the head, or if a pending vote or a transition may authorize it.
    /// Checking at the head is a heuristic: other branches rarely have different signers.
    public func plausibleAuthor(of header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard (try? checkFields(header)) != nil, let signer = try? CliqueHeader.signer(of: header),
            let snapshot = try? snapshot(at: head, chain: chain),
            snapshot.mayAdmit(signer) || isScheduled(signer, after: head.number)
        else { return nil }
        return signer
    }

    func isCheckpoint(_ number: UInt64) -> Bool { CliqueHeader.isCheckpoint(number, epoch: config.epoch) }

    func difficulty(of signer: Address, number: UInt64, snapshot: CliqueSnapshot) -> UInt256 {
        snapshot.isInTurn(signer, number: number) ? CliqueHeader.inTurnDifficulty : CliqueHeader.outOfTurnDifficulty
    }

    /// Checks the fields of a header that don't depend on other blocks.
    private func checkFields(_ header: Header) throws(ConsensusError) {
        let isCheckpoint = isCheckpoint(header.number)
        if isCheckpoint, !header.beneficiary.isZero { throw .brokenRule(.checkpointVote) }
        guard header.nonce == CliqueHeader.nonceAuthorize || header.nonce == CliqueHeader.nonceDrop else {
            throw .brokenRule(.voteNonce)
        }
        if isCheckpoint, header.nonce != CliqueHeader.nonceDrop { throw .brokenRule(.checkpointVote) }
        guard let signers = CliqueHeader.signers(header.extraData), isCheckpoint || signers.isEmpty else {
            throw .brokenRule(.extraData)
        }
        guard header.mixHash.isZero else { throw .brokenRule(.mixHash) }
        guard header.ommersHash == .emptyListHash else { throw .brokenRule(.noOmmers) }
        guard header.difficulty == 1 || header.difficulty == 2 else { throw .brokenRule(.difficulty) }
        guard config.createsEmptyBlocks || header.transactionsRoot != .emptyTrieRoot else {
            throw .brokenRule(.transactions)
        }
        guard header.gasLimit <= GasRules.maxGasLimit else { throw .brokenRule(.gasLimitRange) }
        try HeaderRules.checkForkFields(header, config: chainConfig)
        try HeaderRules.checkNoWithdrawals(header)
    }

    private func checkParent(_ header: Header, parent: ChainHead) throws(ConsensusError) {
        try HeaderRules.checkLink(header, parent: parent)
        let (earliest, overflow) = parent.timestamp.addingReportingOverflow(minInterval(after: parent))
        guard !overflow, header.timestamp >= earliest else { throw .brokenRule(.timestamp) }
        try HeaderRules.checkGas(header, parent: parent.header, config: chainConfig)
    }
}
