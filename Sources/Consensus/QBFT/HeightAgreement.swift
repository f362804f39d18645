import StarlingBlocks
import StarlingEthCrypto
import StarlingPrimitives
import StarlingStorage

/// One validator's QBFT state machine for one height.
///
///     waiting -> round 0 -> round 1 -> …      the next round if no block was committed in time
///                   |          |
///                   +----------+-> decided
///
///     a round:  proposal -> judged -> prepare -> a quorum of prepares: locked -> commit -> a quorum of commits: decided
///
/// **Safety.** A committed block was locked by a quorum. The proposer of a later round needs the round changes of a
/// quorum. Any two quorums share an honest validator, which proves its lock in its round change, so only that block may
/// be proposed.
///
/// **Liveness.** A round's timer starts once a quorum has entered the round. So a partitioned validator stays in its
/// round, and rounds don't drift apart. Besu's validators do advance alone; a validator that sees f + 1 validators in a
/// later round joins them. A round whose proposer is already in a later one is skipped. If fewer validators are ahead,
/// but the quorum needs them, the others catch up in steps (`RoundObstacle`).
struct HeightAgreement: Sendable {
    /// An effect for the engine to perform, in order.
    enum Action: Hashable, Sendable {
        /// A round has begun.
        case entered(round: UInt64)
        /// Call `expired` when this round times out.
        case startTimer(round: UInt64)
        /// Build a block, and call `built`.
        case build
        /// Check a proposed block, and call `judged`.
        case judge(Block)
        /// Write the lock to disk, and call `saved`.
        case save(PreparedBlock)
        /// Broadcast to the other validators, once `VotingJournal` allows it.
        case send(QBFTMessage)
        /// Resend this round's messages to a validator in an earlier round.
        case inform(Address)
        /// Add the block to the chain.
        case commit(Block)
        case accuse(Address, ValidatorOffence.Kind, round: UInt64)
    }

    private enum Phase: Hashable, Sendable {
        /// The block period hasn't elapsed. `spent` is the last round that this validator voted in or left before a
        /// restart.
        case waiting(spent: UInt64?)
        case deciding
        case decided
    }

    /// The votes of one validator in one round.
    private struct Votes: Hashable, Sendable {
        let round: UInt64
        var prepare: Signed<Prepare>?
        var commit: Commit?
    }

    /// The round's proposal.
    private struct Candidate: Hashable, Sendable {
        let block: Block
        let digest: Hash32
        /// Whether the block was executed, and is valid.
        var isValid: Bool
        /// Whether a quorum prepared the block in an earlier round.
        let wasPrepared: Bool
    }

    private struct Round: Sendable {
        let number: UInt64
        var votes: [Address: Votes] = [:]
        var candidate: Candidate?
        var hasTimer = false
        var hasProposed = false
        /// This validator's messages.
        var ownMessages: [QBFTMessage] = []
    }

    let parent: ChainHead
    let validators: ValidatorSet
    /// Nil on a non-validator.
    private let key: PrivateKey?
    private let address: Address?
    private var phase: Phase
    private var current = Round(number: 0)
    /// Each validator's votes in its highest future round.
    private var laterVotes: [Address: Votes] = [:]
    /// The newest round change of each validator.
    private var roundChanges: [Address: JustifiedRoundChange] = [:]
    private var lock: PreparedBlock?
    /// The round in which each lagging validator was last sent this validator's messages.
    private var informed: [Address: UInt64] = [:]
    /// The last round that was abandoned because of a `RoundObstacle`. Cleared when a message for it or an earlier
    /// round arrives.
    private var abandoned: UInt64?
    /// The number of such late messages. Each shows that a validator that seemed absent was only slow.
    private(set) var lateArrivals: UInt64 = 0
    /// While true, the validator only collects messages (`ChainPort.maySign`). Call `release`.
    var isHeld: Bool = false
    private var heldProposal: (verified: VerifiedMessage, author: Address)?
    /// Pending effects, which the engine drains.
    var actions: [Action] = []

    /// - Parameters:
    ///   - key: this node's key. The node only observes unless it is a validator's.
    ///   - spent: the last round that this validator voted in or left before a restart. It resumes in the next one.
    ///   - lock: the block that it had prepared before the restart.
    init(
        parent: ChainHead, validators: ValidatorSet, key: PrivateKey?, spent: UInt64? = nil, lock: PreparedBlock? = nil
    ) {
        self.parent = parent
        self.validators = validators
        let address = key?.publicKey.address
        let isValidator = address.map(validators.contains) ?? false
        self.key = isValidator ? key : nil
        self.address = isValidator ? address : nil
        self.lock = lock
        phase = .waiting(spent: spent)
    }

    /// The number of the block.
    var height: UInt64 { parent.number + 1 }
    /// The current round.
    var round: UInt64 { current.number }
    var isValidator: Bool { key != nil }
    var isWaiting: Bool { if case .waiting = phase { true } else { false } }
    /// The proposer of the current round.
    var proposer: Address? { validators.proposer(after: parent.header, round: round) }
    var hasProposal: Bool { current.candidate != nil }
    /// Whether the proposer's prepare has overtaken its proposal, as it does if that is large.
    var isProposalUnderway: Bool { !hasProposal && proposer.flatMap { current.votes[$0]?.prepare } != nil }
    /// This validator's messages in the current round.
    var ownMessages: [QBFTMessage] { current.ownMessages }

    /// The highest known round of each validator, ordered by address.
    var rounds: [(validator: Address, round: UInt64?)] {
        validators.all.map { validator in
            let known = [
                validator == address && !isWaiting ? round : nil, current.votes[validator]?.round,
                laterVotes[validator]?.round, roundChanges[validator]?.signed.content.round,
            ]
            return (validator, known.compactMap(\.self).max())
        }
    }

    // MARK: Rounds

    /// Starts the first round. Call it when the block period has elapsed.
    mutating func begin() {
        guard case .waiting(let spent) = phase, isValidator, !isHeld else { return }
        phase = .deciding
        if let spent { return change(to: spent + 1) }
        actions.append(.entered(round: 0))
        startTimer()
        if proposer == address { propose() }
        considerRoundChanges()
    }

    mutating func release() {
        isHeld = false
        if let (verified, author) = heldProposal.take() { received(verified, by: author) }
    }

    /// Handles a round timeout.
    mutating func expired(round: UInt64) {
        guard round == self.round, phase == .deciding else { return }
        let obstacle: RoundObstacle? = RoundObstacle(self)
        if obstacle != nil { abandoned = round }
        if case .quorumAhead(let target) = obstacle { change(to: target) } else { change(to: round + 1) }
    }

    /// Resumes the round after the block of the last `commit` action failed to import.
    mutating func commitFailed() {
        guard phase == .decided else { return }
        phase = .deciding
        current.hasTimer = false
        startTimer()
    }

    private mutating func enter(_ next: UInt64) {
        current = Round(number: next, votes: laterVotes.filter { $0.value.round == next })
        actions.append(.entered(round: next))
    }

    /// Enters a round, and broadcasts a round change.
    private mutating func change(to next: UInt64) {
        guard let key, let address else { return }
        enter(next)
        let prepared = lock.flatMap { lock in
            lock.block.header.bftDigest(round: lock.round).map { RoundChange.Prepared(round: lock.round, digest: $0) }
        }
        let content = RoundChange(height: height, round: next, prepared: prepared)
        let change = JustifiedRoundChange(signed: Signed(content, by: key), prepared: lock)
        roundChanges[address] = change
        broadcast(change.message)
        considerRoundChanges()
    }

    /// Skips to a later round, or proposes a block in this one, if the round changes allow it.
    private mutating func considerRoundChanges() {
        guard phase == .deciding, isValidator else { return }
        let reached = roundChanges.values.map(\.signed.content.round).sorted(by: >)
        // At least one of f + 1 validators is honest.
        if reached.count > validators.maxFaulty, reached[validators.maxFaulty] > round {
            return change(to: reached[validators.maxFaulty])
        }
        // A proposer in a later round, for instance after a restart, will propose nothing in this one.
        if current.candidate == nil, let proposer, (roundChanges[proposer]?.signed.content.round ?? 0) > round {
            return change(to: round + 1)
        }
        if reached.count(where: { $0 >= round }) >= validators.quorum { startTimer() }
        if round > 0, proposer == address { propose() }
    }

    private mutating func startTimer() {
        guard !current.hasTimer else { return }
        current.hasTimer = true
        actions.append(.startTimer(round: round))
    }

    private mutating func broadcast(_ message: QBFTMessage) {
        current.ownMessages.append(message)
        actions.append(.send(message))
    }

    private mutating func accuse(_ validator: Address, _ kind: ValidatorOffence.Kind) {
        actions.append(.accuse(validator, kind, round: round))
    }

    /// Returns the votes ordered by their authors' addresses.
    private func sortedByAuthor<Vote>(_ votes: [Address: Vote]) -> [Vote] {
        votes.sorted { $0.key < $1.key }.map(\.value)
    }

    // MARK: Proposals

    /// Proposes a block once the round is justified: the one prepared in the highest round, or else a new one.
    ///
    /// - Parameter new: the new block; nil if it must be built first.
    private mutating func propose(_ new: Block? = nil) {
        let changes = sortedByAuthor(roundChanges.filter { $0.value.signed.content.round == round })
        guard round == 0 || changes.count >= validators.quorum, current.candidate == nil,
            !current.hasProposed || new != nil, let key
        else { return }
        let prepared = changes.compactMap(\.prepared).max { $0.round < $1.round }
        current.hasProposed = true
        guard let block = (prepared?.block ?? new)?.sealed(round: round, []),
            let digest = block.header.bftDigest(round: round)
        else { return actions.append(.build) }
        let signed = Signed(Proposal(height: height, round: round, block: block), by: key)
        broadcast(
            JustifiedProposal(
                signed: signed, roundChanges: round == 0 ? [] : changes.map(\.signed),
                prepares: prepared?.prepares ?? []
            ).message)
        current.candidate = Candidate(block: block, digest: digest, isValid: false, wasPrepared: prepared != nil)
        // The node records the signed height when it builds or judges a block, so every vote follows one of the two.
        if prepared == nil { judged(block.hash, isValid: true) } else { actions.append(.judge(block)) }
    }

    /// Handles the result of a `build` action.
    mutating func built(_ block: Block) {
        guard phase == .deciding, current.hasProposed, block.header.parentHash == parent.hash else { return }
        propose(block)
    }

    /// Handles the result of a `judge` action.
    mutating func judged(_ block: Hash32, isValid: Bool) {
        guard phase == .deciding, let key, let address, let candidate = current.candidate,
            candidate.block.hash == block,
            !candidate.isValid
        else { return }
        guard isValid else {
            if let proposer { accuse(proposer, .invalidBlock) }
            return
        }
        current.candidate?.isValid = true
        let round = round
        let prepare = Signed(Prepare(height: height, round: round, digest: candidate.digest), by: key)
        current.votes[address, default: Votes(round: round)].prepare = prepare
        broadcast(QBFTMessage(prepare))
        checkQuorums()
    }

    /// Handles a proposal that exceeds this node's limits. If a quorum has prepared it, it is valid, and no other block
    /// may replace it.
    mutating func exceededLimits(_ block: Hash32) {
        if current.candidate?.wasPrepared == true { judged(block, isValid: true) }
    }

    // MARK: Votes

    /// Returns the block that a message's author must have built or validated before signing it; nil if there is none,
    /// or if it isn't known.
    func subject(of verified: VerifiedMessage) -> Header? {
        let digest: Hash32
        switch verified {
        case .proposal(let proposal, _): return proposal.prepares.isEmpty ? proposal.signed.content.block.header : nil
        case .prepare(let prepare): digest = prepare.content.digest
        case .commit(let commit): digest = commit.digest
        case .roundChange: return nil
        }
        if case .proposal(let held, digest)? = heldProposal?.verified { return held.signed.content.block.header }
        return current.candidate.flatMap { $0.digest == digest ? $0.block.header : nil }
    }

    /// Handles a verified message from another validator.
    mutating func received(_ verified: VerifiedMessage, by author: Address) {
        guard author != address, phase != .decided else { return }
        if let last = abandoned, verified.round <= last { (abandoned, lateArrivals) = (nil, lateArrivals + 1) }
        guard verified.round >= round else { return inform(author) }
        switch verified {
        case .proposal where isHeld:
            if verified.round >= heldProposal?.verified.round ?? 0 { heldProposal = (verified, author) }
        case .proposal(let proposal, let digest): received(proposal, digest, by: author)
        case .prepare(let prepare):
            add(author, prepare.content.round, \.prepare, prepare) { $0.content.digest == $1.content.digest }
        case .commit(let commit): add(author, commit.round, \.commit, commit) { $0.digest == $1.digest }
        case .roundChange(let change):
            guard roundChanges[author].map({ $0.signed.content.round < verified.round }) ?? true else { return }
            roundChanges[author] = change
            considerRoundChanges()
        }
    }

    private mutating func received(_ justified: JustifiedProposal, _ digest: Hash32, by author: Address) {
        let proposal = justified.signed.content
        guard isValidator else { return }
        if case .waiting(let spent) = phase {
            // The proposer's clock is a little ahead.
            if let spent, proposal.round <= spent { return }
            phase = .deciding
            if proposal.round == 0 { actions.append(.entered(round: 0)) }
        }
        // The proposal proves that a quorum has entered the round.
        if proposal.round > round { enter(proposal.round) }
        if let candidate = current.candidate {
            if candidate.digest != digest { accuse(author, .twoProposals) }
            return
        }
        let block = proposal.block.proposed(in: round)
        current.candidate = Candidate(
            block: block, digest: digest, isValid: false, wasPrepared: !justified.prepares.isEmpty)
        startTimer()
        actions.append(.judge(block))
    }

    /// Records a validator's first vote of each kind in a round, and reports equivocation.
    private mutating func add<Vote>(
        _ author: Address, _ round: UInt64, _ kind: WritableKeyPath<Votes, Vote?>, _ vote: Vote,
        isSame: (Vote, Vote) -> Bool
    ) {
        var votes = (round == self.round ? current.votes : laterVotes)[author] ?? Votes(round: round)
        guard votes.round <= round else { return }
        if votes.round < round { votes = Votes(round: round) }
        if let first = votes[keyPath: kind] {
            if !isSame(first, vote) { accuse(author, .twoVotes) }
            return
        }
        votes[keyPath: kind] = vote
        if round == self.round { current.votes[author] = votes } else { laterVotes[author] = votes }
        checkQuorums()
    }

    /// Locks the proposal once a quorum has prepared it, and commits it once a quorum has locked it.
    private mutating func checkQuorums() {
        guard phase == .deciding, let candidate = current.candidate, candidate.isValid else { return }
        let prepares = sortedByAuthor(
            current.votes.compactMapValues { $0.prepare?.content.digest == candidate.digest ? $0.prepare : nil })
        if prepares.count >= validators.quorum, lock?.round != round {
            let lock = PreparedBlock(round: round, block: candidate.block, prepares: prepares)
            self.lock = lock
            actions.append(.save(lock))
        }
        let commits = sortedByAuthor(
            current.votes.compactMapValues { $0.commit?.digest == candidate.digest ? $0.commit : nil })
        guard commits.count >= validators.quorum else { return }
        phase = .decided
        actions.append(.commit(candidate.block.sealed(round: round, commits.map(\.seal))))
    }

    /// Broadcasts the commit vote, now that the round's lock is on disk.
    mutating func saved(lockOf round: UInt64) {
        guard let key, let address, round == self.round, lock?.round == round, let candidate = current.candidate,
            current.votes[address]?.commit == nil
        else { return }
        let commit = Commit(
            height: height, round: round, digest: candidate.digest, seal: key.sign(candidate.digest))
        current.votes[address, default: Votes(round: round)].commit = commit
        broadcast(QBFTMessage(Signed(commit, by: key)))
        checkQuorums()
    }

    /// Resends this round's messages to a validator that is in an earlier round, once per round.
    private mutating func inform(_ validator: Address) {
        guard phase == .deciding, isValidator, informed[validator] != round else { return }
        informed[validator] = round
        actions.append(.inform(validator))
    }
}
