package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingDevP2P
package import StarlingEthCrypto
package import StarlingExecution
package import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// A `ProgramConsensus` with any sealing.
package protocol ProgramPlugin: ConsensusPlugin {
    /// The plugin, if the engine calls it synchronously. Otherwise a plugin may attach through `ProgramMethod`.
    var link: (any ProgramLink)? { get set }
}

extension ProgramPlugin {
    /// Starts a session through `link`, and returns the bound that the plugin declares in its first response.
    package func declaredFaultBound() -> FaultBound? {
        guard let link, let rules = rules as? ProgramRules else { return nil }
        defer { link.close() }
        let event = ProgramEvent.started(rules, account: producer, seed: Hash32.zero.bytes, ProgramRecord(), chain)
        let requests = try? ProgramRequest.all(in: link.answer(to: event.line(at: Instant(nanoseconds: 0))))
        for case .faultBound(let bound) in requests ?? [] { return bound }
        return nil
    }
}

/// The consensus engine that delegates to an external plugin (docs/specs/consensus-plugin.md). Type names call the
/// plugin a *program*.
///
/// It sends events to the plugin, and performs the requests in the plugin's responses. Keys, signatures, encodings and
/// storage stay in the node. Without a plugin it still checks and relays the validators' messages.
package struct ProgramConsensus<Sealing: ProgramSealing>: ProgramPlugin, ValidatorMessaging {
    package typealias Message = NoMessages
    package typealias JobResult = ProgramJobResult
    /// Why the engine has disconnected the plugin behind `link`.
    package typealias Event = ProgramFault

    package static var name: CapabilityName { CapabilityName("program", version: 1) }
    package static var title: String { Sealing.title }
    package static var usesWeights: Bool { true }
    package static var versions: [UInt64] { [] }
    package static var validatorTopic: Topic { Topic("program/messages") }

    package internal(set) var rules: ProgramRules
    package var chain = ChainPort()
    package var link: (any ProgramLink)?
    /// Nil unless this node is a validator, or may become one.
    let key: PrivateKey?
    /// The current session; nil while no plugin is attached.
    var life: ProgramLife?
    var blocks = ProgramBlocks()
    /// The `ProgramStatement.stamp` of this node's last message.
    var stamp: UInt64 = 0
    /// The parent of the last block that a validator has sent.
    private(set) var proposedOn: Hash32?
    /// Whether a job runs. Requests and events wait for it.
    var isWorking = false
    /// The number of requests to the chain that have no response yet.
    var unanswered = 0
    /// The head after which `rules.signers` were read.
    var signersHead: Hash32?
    var strangers: UnknownSigners = .init()
    /// The peer that has delivered each validator's last message.
    var relays: [Address: NodeID] = [:]
    private var rates = MessageRates()
    /// The head and the sync status that were last reported to the plugin.
    private var shown = (head: Hash32(), isSyncing: false)
    /// The pending `ProgramMethod.event` call, which waits for the next event.
    private var reader: ReplyTo<Result<ConsensusValue, ConsensusCallError>>?
    /// Why the last session ended.
    private var fault = ProgramFault("no plugin is attached")

    package init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title), Self.validate(genesis: genesis) == nil
        else {
            return nil
        }
        let epochLength = Sealing.epochLength(in: genesis, validators: validators.accounts.count)
        rules = ProgramRules(validators: validators, needsQuorum: Sealing.needsQuorum, epochLength: epochLength)
        self.key = key.flatMap { Sealing.hasEpochs || validators.contains($0.publicKey.address) ? $0 : nil }
    }

    package static func validate(genesis: Genesis) -> String? { Sealing.validate(genesis: genesis) }

    package var producer: Address? { key?.publicKey.address }

    // MARK: Node events

    package mutating func started(_ node: inout CapabilityContext<Self>) {
        if let link {
            // The simulator restarts a node with a copy of the same engine.
            link.close()
            life = ProgramLife()
        }
        advance(&node)
    }

    package mutating func stopping(_ node: inout CapabilityContext<Self>) {
        link = nil
        end(ProgramFault("the node is stopping"), &node)
    }

    package mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        if let life, case .asked = life.state, life.told + ProgramLimits.patience <= node.now {
            end(ProgramFault("it didn't respond within \(ProgramLimits.patience.components.seconds) seconds"), &node)
        }
        advance(&node)
    }

    package mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        blocks.headMoved(to: chain.head.number)
        readSigners(&node)
        guard life?.hasStarted == true, shown != (chain.head.hash, chain.isSyncing) else { return }
        shown = (chain.head.hash, chain.isSyncing)
        tell(.head(chain), &node)
        advance(&node)
    }

    package mutating func transactionsReady(_ node: inout CapabilityContext<Self>) {
        life?.hasNewTransactions = true
        advance(&node)
    }

    package mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        unanswered -= 1
        if case .built(let built, _) = response { blocks.keepOwn(built.block) }
        tell(.response(response), &node)
        advance(&node)
    }

    package mutating func transactionsListed(
        _ transactions: [RecoveredTransaction], _ node: inout CapabilityContext<Self>
    ) {
        unanswered -= 1
        if life?.hasStarted == true { life?.listing = transactions }
        advance(&node)
    }

    package mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>) {
        if life?.endFetch(of: hash, isStored: isStored) == true { tell(.fetched(hash, isStored: isStored), &node) }
        advance(&node)
    }

    package mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        defer { advance(&node) }
        guard !strangers.contains(message) else { return postpone(message) }
        guard !strangers.checks.isExceeded(by: message.peer.connection, now: node.now) else {
            return discard(message.id)
        }
        do {
            return try take(message.bytes, from: message.peer.id, now: node.now) ? .accept : discard(message.id)
        } catch {
            guard Sealing.hasEpochs, error == .unknownSigner else { return .reject }
            strangers.insert(message, now: node.now)
            return postpone(message)
        }
    }

    /// Checks a message from any validator, including this node, and queues it for the plugin.
    ///
    /// - Returns: false if its author exceeds the rate limit.
    /// - Throws: if it is invalid, so that no honest node would have relayed it.
    mutating func take(_ bytes: [UInt8], from peer: NodeID? = nil, now: Instant) throws(ProgramFault) -> Bool {
        let envelope = try ProgramMessage.Envelope(bytes, rules)
        let (author, stamp) = (envelope.main.author, envelope.main.statement.stamp)
        let cost = envelope.inlineBytes + (bytes.count - envelope.inlineBytes) / 8
        guard rates.admits(stamp: stamp, bytes: cost, quotes: envelope.quoteCount, by: author, now: now) else {
            return false
        }
        let message = try envelope.opened(rules)
        relays[author] = peer
        if let block = message.block {
            blocks.keep(block, from: author)
            proposedOn = block.header.parentHash
        }
        if message.main.statement.recipient ?? producer == producer {
            life?.append(message, bytes: envelope.inlineBytes)
        }
        return true
    }

    // MARK: The exchange with the plugin

    package mutating func handleRPC(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        switch (ProgramMethod(rawValue: call.method), call.arguments.first) {
        case (.event, _) where life != nil && reader == nil:
            reader = call.receiver
            return advance(&node)
        case (.event, _): return node.reply(.failure(.failed(fault.description)), to: call.receiver)
        case (.attach, _):
            end(ProgramFault("another plugin has attached"), &node)
            (life, signersHead) = (ProgramLife(), nil)
        case (.answer, .string(let text)): take(answer: Array(text.utf8), &node)
        case (.detach, _): end(ProgramFault("it has exited"), &node)
        case (.answer, _), (nil, _):
            return node.reply(.failure(.failed("the consensus has no method \(call.method)")), to: call.receiver)
        }
        node.reply(.success(.null), to: call.receiver)
        advance(&node)
    }

    /// Performs requests and delivers events until it has to wait for a job, the plugin or a timer.
    mutating func advance(_ node: inout CapabilityContext<Self>) {
        var turns = 0
        node.deadline = nil
        readSigners(&node)
        while !isWorking, let state = life?.state {
            switch state {
            case .new:
                // Responses to an earlier session's requests must not reach this one.
                guard unanswered == 0 else { return }
                load(&node)
            case .asked:
                node.deadline = life.map { $0.told + ProgramLimits.patience }
                return
            case .loaded, .idle:
                if let request = life?.requests.first {
                    carryOut(request, &node)
                    continue
                }
                guard link != nil || reader != nil else { return }
                guard let event = nextEvent(&node) else {
                    node.deadline = life?.nextTimer
                    return
                }
                turns += 1
                turns > ProgramLife.maxTurns
                    ? end(ProgramFault("it keeps triggering events without becoming idle"), &node) : ask(event, &node)
            }
        }
    }

    private mutating func nextEvent(_ node: inout CapabilityContext<Self>) -> ProgramEvent? {
        guard case .loaded(let record) = life?.state else { return life?.nextEvent(now: node.now) }
        shown = (chain.head.hash, chain.isSyncing)
        life?.hasNewTransactions = chain.hasTransactions
        return .started(rules, account: producer, seed: node.random.bytes(32), record, chain)
    }

    private mutating func ask(_ event: ProgramEvent, _ node: inout CapabilityContext<Self>) {
        life?.asked(at: node.now)
        let line = event.line(at: node.unixTime)
        if let link {
            do { take(answer: try link.answer(to: line), &node) } catch { end(error, &node) }
        } else if let reader = reader.take() {
            node.reply(.success(.string(String(decoding: line, as: UTF8.self))), to: reader)
        }
    }

    private mutating func take(answer: [UInt8], _ node: inout CapabilityContext<Self>) {
        guard case .asked = life?.state else {
            return end(ProgramFault("it sent a response without a pending event"), &node)
        }
        do {
            try life?.answered(with: ProgramRequest.all(in: answer))
        } catch {
            end(error, &node)
        }
    }

    /// Queues an event for the plugin. Before `started` it is dropped; only validators' messages are queued that early.
    mutating func tell(_ event: ProgramEvent, _ node: inout CapabilityContext<Self>) {
        guard life?.hasStarted == true else { return }
        do { try life?.append(event) } catch { end(error, &node) }
    }

    /// Ends the session, and discards the plugin's remaining requests.
    mutating func end(_ fault: ProgramFault, _ node: inout CapabilityContext<Self>) {
        guard life != nil else { return }
        (life, self.fault) = (nil, fault)
        if let link {
            link.close()
            node.emit(fault)
        }
        if let reader = reader.take() { node.reply(.failure(.failed(fault.description)), to: reader) }
    }
}
