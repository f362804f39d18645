import StarlingBlocks
package import StarlingDevP2P
package import StarlingEngines
package import StarlingExecution
import StarlingGossip
package import StarlingKeyValue
package import StarlingPrimitives
package import StarlingStorage

/// A notification from the chain to the consensus engine.
package indirect enum ConsensusNotification: Sendable {
    case chainChanged
    case transactionsReady
    case responded(ChainResponse)
    case fetched(Hash32, isStored: Bool)
    case listed([RecoveredTransaction])
    case called(ConsensusCall)
    case topic(TopicEvent)
}

/// The type-erased host of a consensus engine.
package protocol ConsensusHosting: CapabilityHosting {
    /// The engine's view of the chain.
    var chain: ChainPort { get set }

    /// Whether a value has the engine's `Command` type.
    func accepts(command: any Sendable) -> Bool

    /// Removes and returns the engine's pending requests.
    mutating func takeRequests() -> [ChainRequest]

    mutating func takeValidatorRequests() -> [ValidatorRequest]
    mutating func takeQueries() -> [ChainQuery]
    mutating func handle(_ notification: ConsensusNotification, _ node: inout HostContext<any Sendable>)
}

extension ConsensusHosting {
    /// Updates the engine's view of the chain.
    ///
    /// - Returns: whether the view has changed. The caller must then send `chainChanged`.
    package mutating func updateView(to tip: ChainTip, isSyncing: Bool, signing: SigningGate? = nil) -> Bool {
        let maySign = signing?.isOpen ?? true
        let isSuspended = signing?.isSuspended ?? false
        var port = chain
        guard
            port.head.hash != tip.head.hash || port.isDownloading != isSyncing || port.maySign != maySign
                || port.isSuspended != isSuspended
                || port.finalized?.hash != tip.finality.finalized?.hash || port.safe?.hash != tip.finality.safe?.hash
        else { return false }
        port.head = tip.head
        port.isSyncing = isSyncing || !maySign
        port.maySign = maySign
        port.isSuspended = isSuspended
        port.onlyAwaitsEvidence = !isSyncing && !maySign
        (port.safe, port.finalized) = (tip.finality.safe, tip.finality.finalized)
        chain = port
        return true
    }
}

extension CapabilityHost: ConsensusHosting where C: ConsensusDriver {
    package var chain: ChainPort {
        get { capability.chain }
        set { capability.chain = newValue }
    }

    package func accepts(command: any Sendable) -> Bool { command is C.Command }

    package mutating func takeRequests() -> [ChainRequest] {
        var requests: [ChainRequest] = []
        swap(&requests, &capability.chain.requests)
        return requests
    }

    package mutating func takeValidatorRequests() -> [ValidatorRequest] {
        exchange(&capability.chain.validatorRequests, with: [])
    }

    package mutating func takeQueries() -> [ChainQuery] { exchange(&capability.chain.queries, with: []) }

    package mutating func handle(_ notification: ConsensusNotification, _ node: inout HostContext<any Sendable>) {
        let effects = node.lend { (context: inout HostContext<C.Event>) in
            withContext(&context) { engine, node in
                switch notification {
                case .chainChanged: engine.chainChanged(&node)
                case .topic(let event): engine.topicEvent(event, &node)
                case .transactionsReady: engine.transactionsReady(&node)
                case .responded(let response): engine.chainResponded(response, &node)
                case .fetched(let hash, let isStored): engine.blockFetched(hash, isStored: isStored, &node)
                case .listed(let transactions): engine.transactionsListed(transactions, &node)
                case .called(let call): engine.handleRPC(call, &node)
                }
            }
        }
        node.effects += effects.map { $0.erased }
    }
}

extension ConsensusDriver {
    /// Nil unless the engine conforms to `ValidatorMessaging`.
    var validatorChannel: ValidatorRelay.Channel? { (self as? any ValidatorMessaging)?.channel }

    /// Creates a host for this engine, with a view of the chain in `store`.
    package func hosted(_ head: ChainHead, in store: ChainStore) throws(StorageError) -> any ConsensusHosting {
        var engine = self
        engine.chain.head = head
        engine.chain.store = store
        guard let genesis = try store.head(try store.canonicalHeader(0).hash) else {
            throw .damaged(reason: "the genesis block is missing")
        }
        engine.chain.genesis = genesis
        engine.chain.safe = try store.newest(.safe)
        engine.chain.finalized = try store.newest(.finalized)
        return CapabilityHost(engine)
    }
}

extension ValidatorMessaging {
    fileprivate var channel: ValidatorRelay.Channel {
        ValidatorRelay.Channel(Self.validatorTopic, maxSmallBytes: Self.maxSmallMessageBytes)
    }
}
