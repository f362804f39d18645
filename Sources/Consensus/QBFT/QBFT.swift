public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// The QBFT consensus engine, for validators and for nodes that only follow the chain. It interoperates with Besu
/// (`istanbul/100`).
///
/// `HeightAgreement` is the state machine, and this engine performs its actions. Each height has a new agreement:
///
///     chainChanged -> opening (a job reads validators and record) -> agreement, until its block is in the chain
///     messages -> queue -> check (a job) -> agreement -> actions
///
/// `MessageRoutes` decides which messages go directly to peers, and which through `sendToValidators`.
public struct QBFT: ManifestSigner, ValidatorMessaging, ConsensusPlugin {
    public typealias Message = QBFTMessage

    /// A command from the application that runs the node.
    public enum Command: Sendable {
        /// Vote for this change in each block that this node proposes, as long as the vote has an effect.
        case propose(BFTExtraData.Vote)
        /// Stop voting about this address.
        case discard(Address)
    }

    /// The result of one of this engine's jobs.
    public struct JobResult: Sendable {
        enum Content: Sendable {
            case opened(Opening)
            /// The record that was written; nil if that failed.
            case saved(VotingRecord?)
            case checked([(entry: MessageQueue.Entry, verdict: MessageCheck.Verdict)], VoteBounds)
            case answered(ConsensusCall, Result<ConsensusValue, ConsensusCallError>)
        }

        let content: Content
    }

    enum Timer: Sendable {
        /// The block period has elapsed.
        case begin
        case expired(round: UInt64)
        /// No quorum has entered this round yet, so it has no timeout. Rebroadcast the votes.
        case unanswered
        /// Try again to read the chain.
        case open
        /// The direct peers haven't decided the block by themselves.
        case relay
    }

    public static let name = CapabilityName("istanbul", version: 100)
    public static let title = QBFTConfig.title
    public static let usesNodeKey = true
    static let retryDelay = Duration.seconds(1)
    static let maxRelayDelay: Duration = .milliseconds(500)

    public let rules: QBFTRules
    public var chain = ChainPort()
    /// Nil for a node that only follows the chain.
    let key: PrivateKey?
    /// The agreement on the next block; nil while the node syncs, or reads the chain.
    var agreement: HeightAgreement?
    var queue = MessageQueue()
    private(set) var bounds = VoteBounds()
    private(set) var useless = UselessChecks()
    private var isChecking = false
    private var timer = Timer.open
    var roundTimer: RoundTimer
    var proposalLimit = ProposalLimit()
    /// The votes and locks on disk, and the messages that wait for them.
    var journal = VotingJournal()
    /// This validator's votes that were sent only to direct peers, and when to relay them to all validators.
    var deferred: (votes: [QBFTMessage], until: Instant)?
    /// The block that is being built.
    var draft: BlockDraft?
    /// The validators and votes before the next block.
    var tally = ValidatorTally(validators: [])
    /// The validator set changes that this node votes for.
    var proposals: [BFTExtraData.Vote] = []
    var history = VotingHistory()

    public init?(genesis: Genesis, key: PrivateKey?) {
        guard let rules = QBFTRules(genesis) else { return nil }
        self.init(rules, key: key)
    }

    /// Creates the engine for a chain with these rules.
    init(_ rules: QBFTRules, key: PrivateKey?) {
        self.rules = rules
        self.key = key
        roundTimer = RoundTimer(rules.config)
    }

    public var producer: Address? { key?.publicKey.address }

    /// The settings of the next block.
    var settings: QBFTConfig { rules.settings(after: chain.head) }

    public var manifestKey: PrivateKey? { key }

    public static func validate(genesis: Genesis) -> String? { QBFTConfig.unsupportedReason(in: genesis.config) }

    public static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {
        genesis.config.clique = nil
        genesis.config.sections[title] = [
            "blockperiodseconds": period, "epochlength": 30_000, "requesttimeoutseconds": 2 * period,
        ]
        genesis.mixHash = .bftMixHash
        genesis.extraData = BFTExtraData(validators: producers).rlp
    }

    // MARK: Heights

    public mutating func started(_ node: inout CapabilityContext<Self>) { open(&node) }

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        // The head moves during sync. A running agreement continues until it does.
        guard agreement?.parent.hash == chain.head.hash else { return open(&node) }
        if !chain.maySign, agreement?.isHeld == false { return open(&node) }
        guard chain.maySign, agreement?.isHeld == true else { return }
        agreement?.release()
        scheduleFirstRound(&node)
        drainActions(&node)
    }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        agreement = nil
        node.deadline = nil
    }

    /// Ends the current agreement, and starts the job that loads the state for the next height.
    mutating func open(_ node: inout CapabilityContext<Self>) {
        proposalLimit.decided(isPrompt: !roundTimer.isPastHalf(now: node.now))
        agreement = nil
        draft = nil
        node.deadline = nil
        // One job at a time uses the record, so that none writes an old one over a newer one.
        guard !chain.isDownloading, journal.begin() else { return }
        let (rules, head, store, records) = (rules, chain.head, chain.store, node.records)
        let isVoting = key != nil
        node.run("read the validators") {
            JobResult(content: .opened(Opening(after: head, store, records, rules, isVoting: isVoting)))
        }
    }

    private mutating func opened(_ opening: Opening, _ node: inout CapabilityContext<Self>) {
        journal.end()
        guard opening.parent.hash == chain.head.hash else { return open(&node) }
        switch opening.result {
        case .failure(let error):
            chain.reportFailure("\(error)")
            setTimer(.open, at: node.now + Self.retryDelay, &node)
        case .success(let state):
            tally = state.tally
            let warning = history.attendance.begin(
                after: chain.head, validators: tally.validators, own: producer, isResumed: state.isResumed,
                unixTime: node.unixTime.unixSeconds)
            if let warning { chain.reportFailure(warning) }
            journal.reset(to: state.record)
            roundTimer = RoundTimer(settings)
            agreement = HeightAgreement(
                parent: opening.parent, validators: ValidatorSet(tally.validators), key: key,
                spent: state.isResumed ? state.record.round : nil, lock: state.isResumed ? state.record.lock : nil)
            agreement?.isHeld = !chain.maySign
            queue.begin(opening.parent.number + 1)
            scheduleFirstRound(&node)
            check(&node)
        }
    }

    /// Sets the timer to the end of the block period. Without pending transactions the empty-block period applies,
    /// unless this validator is the proposer and has a vote to cast.
    mutating func scheduleFirstRound(_ node: inout CapabilityContext<Self>) {
        guard let agreement, agreement.isWaiting, agreement.isValidator else { return }
        let isVoting = agreement.proposer == producer && vote(at: agreement.height) != nil
        let period =
            chain.hasTransactions || isVoting
            ? settings.period : max(settings.period, settings.emptyPeriod)
        let start = Instant(unixSeconds: agreement.parent.timestamp.addingReportingOverflow(period).partialValue)
        setTimer(.begin, at: max(node.now, node.now + (start - node.unixTime)), &node)
    }

    public mutating func clockSet(_ node: inout CapabilityContext<Self>) { scheduleFirstRound(&node) }

    public mutating func transactionsReady(_ node: inout CapabilityContext<Self>) { scheduleFirstRound(&node) }

    mutating func setTimer(_ timer: Timer, at moment: Instant, _ node: inout CapabilityContext<Self>) {
        self.timer = timer
        node.deadline = moment
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        switch timer {
        case .begin: agreement?.begin()
        case .expired(let round): agreement?.expired(round: round)
        case .unanswered: return rebroadcastVotes(&node)
        case .open: return open(&node)
        case .relay: for vote in deferred.take()?.votes ?? [] { relay(vote) }
        }
        drainActions(&node)
    }

    // MARK: Messages

    public mutating func received(
        _ message: QBFTMessage, from peer: Peer, _ node: inout CapabilityContext<Self>
    ) {
        guard !useless.isExceeded(by: peer.connection, now: node.now) else { return }
        _ = queue.append(.init(message: message, source: .peer(peer)), at: chain.head.number + 1)
        check(&node)
    }

    public mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        if let agreement, agreement.validators.contains(peer.publicKey.address) { resendOwnMessages(to: [peer], &node) }
    }

    /// Starts the job that checks the next messages.
    mutating func check(_ node: inout CapabilityContext<Self>) {
        for id in exchange(&queue.evicted, with: []) { discard(id) }
        guard let agreement, !isChecking, !queue.isEmpty else { return }
        isChecking = true
        let batch = queue.takeBatch()
        let validators = agreement.validators
        let check = MessageCheck(rules: rules, parent: agreement.parent, validators: validators, now: node.unixTime)
        bounds.begin(agreement.height, validators)
        let (known, now) = (bounds, node.now)
        node.run("check votes") {
            var bounds = known
            let checked = batch.map { check.check($0, within: &bounds, at: now) }
            return JobResult(content: .checked(checked, bounds))
        }
    }

    private mutating func checked(
        _ entry: MessageQueue.Entry, _ verdict: MessageCheck.Verdict, _ node: inout CapabilityContext<Self>
    ) {
        var topicVerdict = TopicVerdict.ignore
        switch verdict {
        case .valid(let verified, let author):
            history.attendance.heard(author)
            if author == producer, let header = agreement?.subject(of: verified) {
                chain.reportOwnSignature(on: header)
            }
            if entry.source.needsVerdict,
                !queue.isRelayed(entry.message, step: entry.step, isStripped: entry.isStripped)
            {
                if entry.isStripped { relay(entry.message, step: entry.step) } else { topicVerdict = .accept }
            }
            if queue.checked(entry, now: node.now) { forward(entry, by: author, &node) }
            if entry.message.height == agreement?.height { agreement?.received(verified, by: author) }
        case .useless: noteUseless(entry, now: node.now)
        case .throttled:
            noteUseless(entry, now: node.now)
            guard case .topic(let id, _) = entry.source else { return }
            discard(id)
            return
        case .unsigned:
            topicVerdict = .reject
            noteUseless(entry, now: node.now)
            if case .peer(let peer) = entry.source { node.report(.malformedMessage, by: peer) }
        case .offence(let kind, let author):
            noteUseless(entry, now: node.now)
            // Any relay can strip the justification, so blame the author only if it sent the message itself.
            guard kind != .noProof || entry.source.peer.publicKey.address == author else { break }
            accuse(author, kind, round: entry.message.round, &node)
        }
        if case .topic(let id, _) = entry.source { node.judge(id, topicVerdict) }
    }

    private mutating func noteUseless(_ entry: MessageQueue.Entry, now: Instant) {
        // The last votes for a block often arrive after it is decided. They don't count against the quota.
        if entry.message.height > chain.head.number { useless.note(entry.source.peer.connection, now: now) }
    }

    public mutating func jobCompleted(_ result: JobResult, _ node: inout CapabilityContext<Self>) {
        switch result.content {
        case .opened(let opening): opened(opening, &node)
        case .saved(let record): saved(record, &node)
        case .checked(let checked, let bounds):
            isChecking = false
            self.bounds = bounds
            for (entry, verdict) in checked { self.checked(entry, verdict, &node) }
            drainActions(&node)
            check(&node)
        case .answered(let call, let answer): node.reply(answer, to: call.receiver)
        }
    }
}
