import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

// Performs the actions of the agreement: timers, blocks, messages and the voting record.
extension QBFT {
    mutating func drainActions(_ node: inout CapabilityContext<Self>) {
        while let action = agreement?.actions.first {
            agreement?.actions.removeFirst()
            perform(action, &node)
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

    private mutating func perform(_ action: HeightAgreement.Action, _ node: inout CapabilityContext<Self>) {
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
            scheduleRebroadcast(&node)
        case .startTimer: roundTimer.start(now: node.now)
        case .build: build(&node)
        case .judge(let block):
            roundTimer.proposed(block)
            chain.judge(block)
        case .save(let lock): journal.lock(lock)
        case .send(let message): if journal.submit(message) { send(message, &node) }
        case .inform(let validator):
            resendOwnMessages(to: node.peers.filter { $0.publicKey.address == validator }, &node)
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
        draft.maxTransactionBytes = min(maxProposalBytes(isRetry: agreement.round > 0), proposalLimit.bytes)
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
            // A local error doesn't show that the block is invalid.
            if case .sender = error.cause { agreement?.judged(block.hash, isValid: false) }
            if error.exceedsVotingLimits { agreement?.exceededLimits(block.hash) }
            chain.reportFailure("\(error)")
        case .committed(let block, _?) where block.header.parentHash == agreement?.parent.hash:
            agreement?.commitFailed()
        default: break
        }
        drainActions(&node)
    }

    mutating func accuse(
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

    mutating func forward(_ entry: MessageQueue.Entry, by author: Address, _ node: inout CapabilityContext<Self>) {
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

    mutating func relay(_ message: QBFTMessage, step: UInt8 = 0) {
        sendToValidators([step, message.id] + message.payload, carrying: message.isLarge ? message.block : nil)
    }

    private mutating func scheduleRebroadcast(_ node: inout CapabilityContext<Self>) {
        setTimer(.unanswered, at: node.now + .seconds(Int64(settings.requestTimeout)), &node)
    }

    /// Rebroadcasts this validator's votes. A relay may have been offline, and consensus could stall without them.
    mutating func rebroadcastVotes(_ node: inout CapabilityContext<Self>) {
        guard let agreement, !agreement.ownMessages.isEmpty else { return }
        for message in agreement.ownMessages where !journal.holds(message) { send(message, isRepeated: true, &node) }
        scheduleRebroadcast(&node)
    }

    /// Resends this validator's messages of the current round.
    mutating func resendOwnMessages(to peers: [Peer], _ node: inout CapabilityContext<Self>) {
        for message in agreement?.ownMessages ?? [] where !journal.holds(message) {
            send(
                message,
                by: MessageRoutes.Route(peers: peers.filter { !$0.fetches(message) || message.isOnlyForPeers }), &node)
        }
    }

    // MARK: Voting record

    private mutating func save(_ node: inout CapabilityContext<Self>) {
        guard let record = journal.next() else { return }
        let records = node.records
        node.run("save the votes") {
            let isSaved = (try? records.put(VotingRecord.name, record.rlp)) != nil
            return JobResult(content: .saved(isSaved ? record : nil))
        }
    }

    mutating func saved(_ record: VotingRecord?, _ node: inout CapabilityContext<Self>) {
        journal.end()
        // The head has changed in the meantime.
        guard agreement != nil else { return open(&node) }
        guard let record else {
            // No vote may be sent without the record, so restart the height as after a node restart. Otherwise, if all
            // validators' disks are full, none enters the next round, and nothing would ever start it.
            agreement = nil
            chain.reportFailure("votes can't be saved, so this validator doesn't vote")
            return setTimer(.open, at: node.now + Self.retryDelay, &node)
        }
        for message in journal.saved(record) { send(message, &node) }
        if let lock = record.lock { agreement?.saved(lockOf: lock.round) }
        drainActions(&node)
    }
}

extension Peer {
    /// Whether the peer runs Besu 26.1 or later (`QBFTMessage.withAccessList`).
    fileprivate var expectsAccessLists: Bool {
        guard clientID.hasPrefix("besu/v") else { return false }
        let numbers = clientID.dropFirst(6).split(separator: ".").prefix(2).map { Int($0) ?? 0 }
        return numbers.count == 2 && (numbers[0], numbers[1]) >= (26, 1)
    }
}
