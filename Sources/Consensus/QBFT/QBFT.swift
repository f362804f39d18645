public import Chain
public import ConsensusPort
public import DevP2P
public import EthCrypto
import KeyValue
public import Primitives
import RLP
import SansIO
import Storage

/// A validator of a QBFT chain, or a node that only follows one. It speaks with Besu (`istanbul/100`).
///
/// `HeightAgreement` decides what to say; this driver carries it out. It begins a new agreement for each block:
///
///     chainChanged -> opening (a job reads validators and record) -> agreement, until its block is in the chain
///     messages -> queue -> check (a job) -> agreement -> actions
///
/// `MessageRoutes` decides which messages go directly to peers, and which through `sendToValidators`.
public struct QBFT: ManifestSigner, ValidatorMessaging, ConsensusPlugin {
    public typealias Message = QBFTMessage

    /// A request by the program that runs the node.
    public enum Command: Sendable {
        /// Vote for this change in each block that this node proposes, as long as the vote has an effect.
        case propose(BFTExtraData.Vote)
        /// Stop voting about this address.
        case discard(Address)
    }

    /// The result of a job of this driver.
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

    private enum Timer: Sendable {
        /// The block period is over.
        case begin
        case expired(round: UInt64)
        /// Most validators aren't in this round yet, so it has no end.
        case unanswered
        /// Try again to read the chain.
        case open
        /// The direct peers haven't decided the block by themselves.
        case relay
    }

    public static let name = CapabilityName("istanbul", version: 100)
    public static let title = QBFTConfig.title
    public static let usesNodeKey = true
    private static let retryDelay = Duration.seconds(1)
    private static let maxRelayDelay: Duration = .milliseconds(500)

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
    private var roundTimer: RoundTimer
    private var proposalLimit = ProposalLimit()
    /// The votes and locks on disk, and the messages that wait for them.
    var journal = VotingJournal()
    /// The own votes that only direct peers have got, and when they go to all validators.
    private var deferred: (votes: [QBFTMessage], until: Instant)?
    /// The block that is being built.
    private var draft: BlockDraft?
    /// The validators and votes before the next block.
    var tally = ValidatorTally(validators: [])
    /// The changes of the validators that this node votes for.
    var proposals: [BFTExtraData.Vote] = []
    var history = VotingHistory()

    public init?(genesis: Genesis, key: PrivateKey?) {
        guard let rules = QBFTRules(genesis) else { return nil }
        self.init(rules, key: key)
    }

    /// Creates the driver of a chain with these rules.
    init(_ rules: QBFTRules, key: PrivateKey?) {
        self.rules = rules
        self.key = key
        roundTimer = RoundTimer(rules.config)
    }

    public var producer: Address? { key?.publicKey.address }

    /// The settings of the next block.
    var settings: QBFTConfig { rules.settings(after: chain.head) }

    public var manifestKey: PrivateKey? { key }

    public static func validate(genesis: Genesis) -> String? { QBFTConfig.obstacle(in: genesis.config) }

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
        // While blocks are downloaded, the head moves. An agreement that has begun goes on until then.
        guard agreement?.parent.hash == chain.head.hash else { return open(&node) }
        guard chain.maySign, agreement?.isHeld == true else { return }
        agreement?.release()
        setBeginning(&node)
        carryOut(&node)
    }

    public mutating func stopping(_ node: inout CapabilityContext<Self>) {
        agreement = nil
        node.deadline = nil
    }

    /// Ends the agreement, and starts the job that prepares the next one.
    private mutating func open(_ node: inout CapabilityContext<Self>) {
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
            setBeginning(&node)
            check(&node)
        }
    }

    /// Sets the timer to the end of the block period. A block without transactions may have another one, unless this validator is the one
    /// to propose it, and has a vote to cast.
    mutating func setBeginning(_ node: inout CapabilityContext<Self>) {
        guard let agreement, agreement.isWaiting, agreement.isValidator else { return }
        let isVoting = agreement.proposer == producer && vote(at: agreement.height) != nil
        let period =
            chain.hasTransactions || isVoting
            ? settings.period : max(settings.period, settings.emptyPeriod)
        let start = Instant(unixSeconds: agreement.parent.timestamp.addingReportingOverflow(period).partialValue)
        setTimer(.begin, at: max(node.now, node.now + (start - node.unixTime)), &node)
    }

    public mutating func clockSet(_ node: inout CapabilityContext<Self>) { setBeginning(&node) }

    public mutating func transactionsReady(_ node: inout CapabilityContext<Self>) { setBeginning(&node) }

    private mutating func setTimer(_ timer: Timer, at moment: Instant, _ node: inout CapabilityContext<Self>) {
        self.timer = timer
        node.deadline = moment
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        switch timer {
        case .begin: agreement?.begin()
        case .expired(let round): agreement?.expired(round: round)
        case .unanswered: return repeatVotes(&node)
        case .open: return open(&node)
        case .relay: for vote in deferred.take()?.votes ?? [] { relay(vote) }
        }
        carryOut(&node)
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
        if let agreement, agreement.validators.contains(peer.publicKey.address) { repeatAll(to: [peer], &node) }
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
        case .valid(let statement, let author):
            history.attendance.heard(author)
            if entry.source.needsVerdict,
                !queue.isRelayed(entry.message, step: entry.step, isStripped: entry.isStripped)
            {
                if entry.isStripped { relay(entry.message, step: entry.step) } else { topicVerdict = .accept }
            }
            if queue.checked(entry, now: node.now) { passOn(entry, by: author, &node) }
            if entry.message.height == agreement?.height { agreement?.received(statement, by: author) }
        case .useless: noteUseless(entry, now: node.now)
        case .unsigned:
            topicVerdict = .reject
            noteUseless(entry, now: node.now)
            if case .peer(let peer) = entry.source { node.report(.malformedMessage, by: peer) }
        case .offence(let kind, let author):
            noteUseless(entry, now: node.now)
            // Whoever relays a message can remove the proof.
            guard kind != .noProof || entry.source.peer.publicKey.address == author else { break }
            accuse(author, kind, round: entry.message.round, &node)
        }
        if case .topic(let id, _) = entry.source { node.judge(id, topicVerdict) }
    }

    private mutating func noteUseless(_ entry: MessageQueue.Entry, now: Instant) {
        // The last votes about a block often come when it is decided. They cost nothing.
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
            carryOut(&node)
            check(&node)
        case .answered(let call, let answer): node.reply(answer, to: call.receiver)
        }
    }
}

// What the agreement asks for.
extension QBFT {
    private mutating func carryOut(_ node: inout CapabilityContext<Self>) {
        while let action = agreement?.actions.first {
            agreement?.actions.removeFirst()
            carryOut(action, &node)
        }
        updateRoundTimer(&node)
        save(&node)
    }

    private mutating func updateRoundTimer(_ node: inout CapabilityContext<Self>) {
        guard let agreement else { return }
        roundTimer.isProposalUnderway = agreement.isProposalUnderway
        roundTimer.update(RoundObstacle(agreement), lateArrivals: agreement.lateArrivals, now: node.now)
        guard let deadline = roundTimer.deadline else { return }
        if let until = deferred?.until, until < deadline { return setTimer(.relay, at: until, &node) }
        setTimer(.expired(round: agreement.round), at: deadline, &node)
    }

    private mutating func carryOut(_ action: HeightAgreement.Action, _ node: inout CapabilityContext<Self>) {
        guard let agreement else { return }
        switch action {
        case .entered(let round):
            roundTimer.stop(now: node.now)
            draft = nil
            deferred = nil
            node.deadline = nil
            guard round > 0 else { break }
            proposalLimit.roundFailed()
            node.emit(history.entered(agreement))
            awaitAnswers(&node)
        case .startTimer: roundTimer.start(now: node.now)
        case .build: build(&node)
        case .judge(let block):
            roundTimer.proposed(block)
            chain.judge(block)
        case .save(let lock): journal.lock(lock)
        case .send(let message): if journal.submit(message) { send(message, &node) }
        case .inform(let validator):
            repeatAll(to: node.peers.filter { $0.publicKey.address == validator }, &node)
        case .commit(let block):
            proposalLimit.decided(isPrompt: !roundTimer.isPastHalf(now: node.now))
            roundTimer.stop(now: node.now)
            node.deadline = nil
            chain.commit(block)
        case .accuse(let validator, let kind, let round): accuse(validator, kind, round: round, &node)
        }
    }

    private mutating func build(_ node: inout CapabilityContext<Self>) {
        guard let agreement, let producer else { return }
        let earliest = agreement.parent.timestamp + settings.period
        var draft = BlockDraft(
            parent: agreement.parent.hash, timestamp: max(earliest, node.unixTime.unixSeconds), author: producer,
            validators: agreement.validators.all)
        var extra = BFTExtraData(validators: agreement.validators.all)
        extra.vote = vote(at: agreement.height)
        draft.extraData = extra.rlp
        if MessageRoutes(agreement, own: producer, peers: node.peers).needsRelays {
            draft.maxTransactionBytes = maxProposalBytes(isRetry: agreement.round > 0)
        }
        draft.maxTransactionBytes = min(draft.maxTransactionBytes, proposalLimit.bytes)
        draft.maxExecutionTime = proposalLimit.executionTime(settings)
        self.draft = draft
        chain.build(draft)
    }

    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        switch response {
        case .built(let built, let draft) where draft == self.draft:
            history.attendance.built(built.block.hash)
            proposalLimit.proposed(built.block)
            roundTimer.proposed(built.block)
            agreement?.built(built.block)
        case .judged(let block, nil): agreement?.judged(block.hash, isValid: true)
        case .judged(let block, let error?):
            // If the error is this node's, the block may be valid.
            if case .sender = error.cause { agreement?.judged(block.hash, isValid: false) }
            if error.exceedsVotingLimits { agreement?.exceededLimits(block.hash) }
            chain.reportFailure("\(error)")
        case .committed(let block, _?) where block.header.parentHash == agreement?.parent.hash:
            agreement?.commitFailed()
        default: break
        }
        carryOut(&node)
    }

    private mutating func accuse(
        _ validator: Address, _ kind: ValidatorOffence.Kind, round: UInt64, _ node: inout CapabilityContext<Self>
    ) {
        let offence = ValidatorOffence(
            validator: validator, kind: kind, height: chain.head.number + 1, round: round)
        if history.add(offence) { node.emit(.offence(offence)) }
    }

    // MARK: Sending

    private mutating func send(_ message: QBFTMessage, isRepeated: Bool = false, _ node: inout CapabilityContext<Self>)
    {
        guard let agreement else { return }
        let route = MessageRoutes(agreement, own: producer, peers: node.peers).route(ofOwn: message)
        send(message, by: route, step: isRepeated ? step(at: node.unixTime) : 0, &node)
    }

    private mutating func passOn(_ entry: MessageQueue.Entry, by author: Address, _ node: inout CapabilityContext<Self>)
    {
        guard let agreement, entry.message.height == agreement.height else { return }
        send(
            entry.message, by: MessageRoutes(agreement, own: producer, peers: node.peers).route(of: entry, by: author),
            &node)
    }

    private mutating func send(
        _ message: QBFTMessage, by route: MessageRoutes.Route, step: UInt8 = 0, _ node: inout CapabilityContext<Self>
    ) {
        let (newer, others) = (route.peers.filter(\.expectsAccessLists), route.peers.filter { !$0.expectsAccessLists })
        if !others.isEmpty { node.broadcast(message.withoutAccessList, to: others) }
        if !newer.isEmpty { node.broadcast(message.withAccessList, to: newer) }
        if route.isRelayed { relay(message, step: step) }
        guard route.isDeferred else { return }
        let delay = min(.seconds(settings.requestTimeout) / 8, Self.maxRelayDelay)
        deferred = ((deferred?.votes ?? []) + [message], deferred?.until ?? node.now + delay)
    }

    private mutating func relay(_ message: QBFTMessage, step: UInt8 = 0) {
        sendToValidators([step, message.id] + message.payload, carrying: message.isLarge ? message.block : nil)
    }

    private mutating func awaitAnswers(_ node: inout CapabilityContext<Self>) {
        setTimer(.unanswered, at: node.now + .seconds(Int64(settings.requestTimeout)), &node)
    }

    /// Says again what this validator has said. Whoever relays it may have been away, and without it nobody might ever go on.
    private mutating func repeatVotes(_ node: inout CapabilityContext<Self>) {
        guard let agreement, !agreement.said.isEmpty else { return }
        for message in agreement.said where !journal.holds(message) { send(message, isRepeated: true, &node) }
        awaitAnswers(&node)
    }

    /// Sends what this validator has said in the current round.
    private mutating func repeatAll(to peers: [Peer], _ node: inout CapabilityContext<Self>) {
        for message in agreement?.said ?? [] where !journal.holds(message) {
            send(
                message,
                by: MessageRoutes.Route(peers: peers.filter { !$0.fetches(message) || message.isOnlyForPeers }), &node)
        }
    }

    // MARK: The record

    private mutating func save(_ node: inout CapabilityContext<Self>) {
        guard let record = journal.next() else { return }
        let records = node.records
        node.run("save the votes") {
            let isSaved = (try? records.put(VotingRecord.name, record.rlp)) != nil
            return JobResult(content: .saved(isSaved ? record : nil))
        }
    }

    private mutating func saved(_ record: VotingRecord?, _ node: inout CapabilityContext<Self>) {
        journal.end()
        // The chain has gone on meanwhile.
        guard agreement != nil else { return open(&node) }
        guard let record else {
            // Without the record no vote may leave. The agreement begins anew, as after a restart. Otherwise, if the disks of
            // all validators are full, nobody enters the next round, and nothing would ever begin it.
            agreement = nil
            chain.reportFailure("votes can't be saved, so this validator doesn't vote")
            return setTimer(.open, at: node.now + Self.retryDelay, &node)
        }
        for message in journal.saved(record) { send(message, &node) }
        if let lock = record.lock { agreement?.saved(lockOf: lock.round) }
        carryOut(&node)
    }
}

extension Peer {
    /// Whether it is a Besu since version 26.1 (`QBFTMessage.withAccessList`).
    fileprivate var expectsAccessLists: Bool {
        guard clientID.hasPrefix("besu/v") else { return false }
        let numbers = clientID.dropFirst(6).split(separator: ".").prefix(2).map { Int($0) ?? 0 }
        return numbers.count == 2 && (numbers[0], numbers[1]) >= (26, 1)
    }
}
