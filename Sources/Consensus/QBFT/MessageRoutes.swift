import StarlingConsensusAPI
import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives

/// Chooses between `istanbul/100`, which reaches peers whose node key is a validator's, and `sendToValidators`, which reaches all
/// Starling nodes.
struct MessageRoutes {
    struct Route: Equatable {
        /// The peers that get the whole message over `istanbul/100`.
        let peers: [Peer]
        /// Whether it is also passed to `sendToValidators`.
        var isRelayed: Bool = false
        /// Whether it is passed to `sendToValidators` later, if the block isn't decided by then.
        var isDeferred: Bool = false
    }

    private let validators: [Peer]
    /// True if a validator isn't a peer, and after the first round, because a dead connection may have caused its failure.
    private let needsRelays: Bool
    /// Whether this validator and its peers can decide the first round among themselves. The others then get the sealed block.
    private let reachesQuorum: Bool

    init(_ agreement: HeightAgreement, own: Address?, peers: [Peer]) {
        validators = peers.filter { agreement.validators.contains($0.publicKey.address) }
        let connected = Set(validators.map(\.publicKey.address))
        needsRelays =
            agreement.round > 0 || !agreement.validators.all.allSatisfy { $0 == own || connected.contains($0) }
        reachesQuorum = agreement.round == 0 && connected.count { $0 != own } + 1 >= agreement.validators.quorum
    }

    func route(ofOwn message: QBFTMessage) -> Route {
        guard reachesQuorum, message.kind?.isWrapped == false else { return route(of: message, to: validators) }
        return Route(peers: validators, isDeferred: needsRelays)
    }

    /// The route for the first valid copy of another validator's message. Besu's validators rely on peers to forward
    /// messages.
    func route(of entry: MessageQueue.Entry, by author: Address) -> Route {
        let (message, source) = (entry.message, entry.source.peer)
        let others = validators.filter { $0 != source && $0.publicKey.address != author }
        if entry.source.needsVerdict {
            return Route(peers: others.filter { !$0.fetches(message) && !$0.hasTopics })
        }
        let isSpreadByAuthor = source.hasTopics && source.publicKey.address == author && !message.isOnlyForPeers
        return isSpreadByAuthor ? Route(peers: others.filter { !$0.hasTopics }) : route(of: message, to: others)
    }

    private func route(of message: QBFTMessage, to peers: [Peer]) -> Route {
        if message.isOnlyForPeers { return Route(peers: peers) }
        let direct = peers.filter { !$0.fetches(message) }
        return Route(peers: direct, isRelayed: needsRelays || direct.count < peers.count)
    }
}

extension QBFTMessage {
    var isLarge: Bool { payload.count > QBFT.maxSmallMessageBytes }

    /// Whether only `istanbul/100` can carry it, like a block that Besu has prepared above this node's limits.
    var isOnlyForPeers: Bool {
        payload.count < QBFT.limits.maxMessageBytes && !QBFT.canSend(byteCount: payload.count + 2, carrying: block)
    }
}

extension Peer {
    /// Whether the peer gets this message by reference, and so needs no direct copy.
    func fetches(_ message: QBFTMessage) -> Bool { message.isLarge && fetchesValidatorMessages }

    fileprivate var hasTopics: Bool { shared.contains { $0.name == "topics" } }
}
