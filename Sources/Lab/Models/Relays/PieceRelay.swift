import StarlingDevP2P
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

/// A relay policy that `st.piece/1` accelerates, and that remains its fallback.
protocol PieceFallback: Relay {
    /// Applies a change to the policy's mesh, such as `expect` or `stopExpecting`, and performs the resulting actions.
    mutating func updateMesh(_ context: inout RelayContext<Message>, _ change: (inout TopicMesh) -> Void)

    /// Returns the payload for a block of this node; nil if it isn't sent in pieces.
    func payload() -> ModelPayload?

    /// Reconstructs a block from its complete payload. Returns false if transactions are missing.
    mutating func reconstruct(_ block: Int, from payload: ModelPayload, random: inout NodeRandom) -> Bool
}

/// The model's state for one payload.
struct ModelPayload: Sendable {
    let layout: PieceLayout
    /// For a compact block: the number of prefilled transactions, and the repair symbols.
    var prefilledCount: Int = 0
    var repair: RepairSize?
}

/// The real `PieceExchange` beside a mesh. With compact blocks it models a chain, and with whole blocks a topic.
struct PieceRelay<Fallback: PieceFallback>: Relay {
    /// The messages of `st.piece/1` (`PiecesMessage`), with numbers in place of payloads.
    enum Message: RelayMessage {
        case fallback(Fallback.Message)
        case subscribe(PieceSet)
        case ping(UInt64)
        case pong(UInt64)
        case manifest(Int, ModelPayload)
        case piece(Int, index: Int, hops: UInt8, bytes: Int)
        case have(Int, PieceSet)
        case want(Int, PieceSet)

        func byteCount(_ load: BlockLoad) -> Int {
            switch self {
            case .fallback(let message): message.byteCount(load)
            case .subscribe: WireSizes.rlpx(1 + WireSizes.hash + WireSizes.bitmap)
            case .ping, .pong: WireSizes.rlpx(1 + WireSizes.requestID)
            case .manifest(_, let payload): WireSizes.manifest(pieces: payload.layout.count)
            case .piece(_, _, _, let bytes): WireSizes.piece(bytes)
            case .have, .want: WireSizes.rlpx(1 + WireSizes.topicMessageID + WireSizes.bitmap)
            }
        }

        var kind: RelayMessageKind {
            switch self {
            case .fallback(let message): message.kind
            case .piece: .part
            case .manifest, .have: .announcement
            case .want: .request
            case .subscribe, .ping, .pong: .control
            }
        }

        static func announcement(of block: Int) -> Self { .fallback(.announcement(of: block)) }
    }

    private let seat: RelaySeat
    private let channel: PieceChannel = PieceChannel(hash: Hash32())
    private let isEnabled: Bool
    /// False for topic messages that are too large for `topics/2`.
    private let fitsFallback: Bool
    private var fallback: Fallback
    private var exchange: PieceExchange = PieceExchange()
    private var payloads: [Int: ModelPayload] = [:]
    private var completed: Set<Int> = []
    private var hasStarted: Bool = false

    init(_ seat: RelaySeat, random: inout NodeRandom) {
        self.seat = seat
        fallback = Fallback(seat, random: &random)
        isEnabled = seat.scenario.hasPieces(seat.index)
        fitsFallback = seat.form == .compact || seat.load.blockBytes <= FlowLimits.maxMessageBytes
    }

    mutating func publish(_ block: Int, _ context: inout RelayContext<Message>) {
        completed.insert(block)
        if isEnabled, let payload = fallback.payload() { begin(block, payload, from: nil, &context) }
        if fitsFallback { call(&context) { $0.publish(block, &$1) } }
    }

    mutating func received(_ message: Message, from peer: Int, _ context: inout RelayContext<Message>) {
        let (connection, now): (ConnectionID, Instant) = (MeshRelay.connection(peer), context.now)
        switch message {
        case .fallback(let message): return call(&context) { $0.received(message, from: peer, &$1) }
        case _ where !isEnabled: return
        case .subscribe(let stripes):
            _ = exchange.receivedSubscribe(
                channel, stripes: stripes, from: connection, now: now, random: &context.random)
        case .ping(let nonce): context.send(.pong(nonce), to: peer)
        case .pong(let nonce): exchange.receivedPong(nonce, from: connection, now: now)
        case .manifest(let block, let payload):
            if payloads[block] == nil { begin(block, payload, from: connection, &context) }
            exchange.receivedManifest(MeshRelay.id(block), on: channel, from: connection, now: now)
        case .piece(let block, let index, let hops, _):
            let id: TopicMessageID = MeshRelay.id(block)
            if exchange.receivedPiece(index, of: id, hops: hops, from: connection, mayPush: true, now: now) {
                reconstruct(block, &context)
            }
        case .have(let block, let pieces):
            exchange.receivedHave(pieces, of: MeshRelay.id(block), from: connection, now: now)
        case .want(let block, let pieces): exchange.receivedWant(pieces, of: MeshRelay.id(block), from: connection)
        }
        performActions(&context)
    }

    mutating func validated(_ block: Int, _ context: inout RelayContext<Message>) {
        if fitsFallback { call(&context) { $0.validated(block, &$1) } }
    }

    mutating func executed(_ block: Int, _ context: inout RelayContext<Message>) {
        if fitsFallback { call(&context) { $0.executed(block, &$1) } }
    }

    var deadline: Instant? { mutating get { hasStarted ? .earliest(fallback.deadline, exchange.deadline) : seat.now } }

    mutating func deadlineReached(_ context: inout RelayContext<Message>) {
        if !hasStarted, isEnabled {
            exchange.subscribe(to: channel, now: context.now, random: &context.random)
            for peer in seat.peers.indices { exchange.peerJoined(MeshRelay.connection(peer)) }
        }
        hasStarted = true
        exchange.deadlineReached(now: context.now)
        performActions(&context)
        if fallback.deadline ?? .distantFuture <= context.now { call(&context) { $0.deadlineReached(&$1) } }
    }

    private mutating func begin(
        _ block: Int, _ payload: ModelPayload, from source: ConnectionID?, _ context: inout RelayContext<Message>
    ) {
        payloads[block] = payload
        // A real node drops a transfer after 30 seconds. Three block intervals approximate that.
        if block >= 3 { exchange.end(MeshRelay.id(block - 3)) }
        let (id, now): (TopicMessageID, Instant) = (MeshRelay.id(block), context.now)
        let peers: [ConnectionID] = exchange.begin(
            id, layout: payload.layout, on: channel, from: source, mayPush: true, now: now, random: &context.random)
        performActions(&context)
        let patience: Duration = seat.form == .compact ? BlockPayload.patience : Topics2Capability.piecesPatience
        call(&context) { $0.updateMesh(&$1) { $0.expect(id, peers: peers, patience: patience, now: now) } }
    }

    private mutating func reconstruct(_ block: Int, _ context: inout RelayContext<Message>) {
        guard !completed.contains(block), let payload = payloads[block] else { return }
        if fallback.reconstruct(block, from: payload, random: &context.random) {
            completed.insert(block)
            return context.complete(block)
        }
        let now: Instant = context.now
        call(&context) { $0.updateMesh(&$1) { $0.stopExpecting(MeshRelay.id(block), now: now) } }
    }

    private mutating func performActions(_ context: inout RelayContext<Message>) {
        for action in exchange.takeActions() {
            switch action {
            case .subscribe(_, let stripes, let peer): context.send(.subscribe(stripes), to: MeshRelay.place(peer))
            case .unsubscribe: break
            case .ping(let nonce, let peer): context.send(.ping(nonce), to: MeshRelay.place(peer))
            case .manifest(let id, let peers):
                guard let payload = payloads[MeshRelay.block(id)] else { continue }
                context.send(.manifest(MeshRelay.block(id), payload), to: peers.map(MeshRelay.place))
            case .piece(let id, let index, let hops, let peer):
                guard let bytes = payloads[MeshRelay.block(id)]?.layout.range(of: index).count else { continue }
                context.send(
                    .piece(MeshRelay.block(id), index: index, hops: hops, bytes: bytes), to: MeshRelay.place(peer))
            case .have(let id, let pieces, let peers):
                context.send(.have(MeshRelay.block(id), pieces), to: peers.map(MeshRelay.place))
            case .want(let id, let pieces, let peer):
                context.send(.want(MeshRelay.block(id), pieces), to: MeshRelay.place(peer))
            }
        }
    }

    private mutating func call(
        _ context: inout RelayContext<Message>, _ body: (inout Fallback, inout RelayContext<Fallback.Message>) -> Void
    ) {
        var inner: RelayContext<Fallback.Message> = RelayContext(now: context.now, random: context.random)
        body(&fallback, &inner)
        context.random = inner.random
        for action in inner.actions {
            switch action {
            case .send(let message, let peer): context.send(.fallback(message), to: peer)
            case .complete(let block): if completed.insert(block).inserted { context.complete(block) }
            }
        }
    }
}
