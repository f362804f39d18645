public import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
public import StarlingEthCrypto
public import StarlingPrimitives
import StarlingSansIO
import StarlingStorage

/// A consensus in which a single validator produces each block, chosen by a `LeaderElection`.
///
/// The first leader may seal a block once the period is over, and each further leader one second after the previous
/// one. A validator that is down therefore delays the chain by a second. A block of a better-ranked leader weighs more,
/// and the heavier chain wins. No block is final: that requires votes, as in Examples/Rotation.
public struct LeaderConsensus<Election: LeaderElection>: ConsensusPlugin {
    /// Validators exchange only blocks.
    public typealias Message = NoMessages

    public static var name: CapabilityName { Election.name }
    public static var versions: [UInt64] { [] }

    public let rules: LeaderRules<Election>
    public var chain = ChainPort()
    private let key: PrivateKey?

    public init?(genesis: Genesis, key: PrivateKey?) {
        guard let validators = GenesisValidators(genesis, title: Self.title), validators.period > 0 else { return nil }
        (rules, self.key) = (LeaderRules(validators: validators), key)
    }

    public var producer: Address? { key?.publicKey.address }

    public mutating func started(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    public mutating func clockSet(_ node: inout CapabilityContext<Self>) { chainChanged(&node) }

    public mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        node.deadline = nil
        guard !chain.isSyncing, let producer, let rank = rules.rank(of: producer, after: chain.head) else { return }
        // After a stall, every leader's time has passed. Counting from now still lets better ranks go first.
        let start = max(node.unixTime, Instant(unixSeconds: chain.head.timestamp + rules.validators.period))
        node.deadline = node.now + (start - node.unixTime) + .seconds(rank)
    }

    public mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        guard let producer, let rank = rules.rank(of: producer, after: chain.head) else { return }
        var draft = BlockDraft(
            parent: chain.head.hash, timestamp: node.unixTime.unixSeconds, author: producer,
            validators: rules.validators.accounts)
        draft.difficulty = rules.weight(ofRank: rank)
        chain.build(draft)
    }

    public mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        switch response {
        case .built(let built, let draft) where draft.parent == chain.head.hash:
            if let key { chain.commit(built.block.sealed(by: key)) }
        // Retry in a second, because the cause may be temporary, such as a full disk or a wrong clock.
        case .notBuilt(_, let draft) where draft.parent == chain.head.hash: node.deadline = node.now + .seconds(1)
        case .committed(let block, _?) where block.header.parentHash == chain.head.hash:
            node.deadline = node.now + .seconds(1)
        default: break
        }
    }
}
