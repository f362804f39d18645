import Chain
import Consensus
import DevP2P
import EthWire
import Gossip
import Primitives
import Storage
import Sync
import Topics

/// The capabilities of a chain, each with its host.
///
/// A new one is a property, a line in `all` and a case of `Event`, for which `EthNode+Events` says what the chain does about it.
struct ChainHosts: HostGroup {
    enum Event: Sendable {
        case eth(EthSessions.Event)
        case blocks(BlockGossip.Event)
        case snap(SnapSessions.Event)
        case consensus(any Sendable)
        case earlier(EarlierGossip.Event)
        case txids(TxIDsCapability.Event)
    }

    var eth: CapabilityHost<EthSessions>
    var blocks: CapabilityHost<BlockGossip>
    var snap: CapabilityHost<SnapSessions>
    /// The driver of the consensus, whatever its type.
    var consensus: any ConsensusHosting
    /// For peers that have blocks and nothing newer for them than `gossip/1`.
    var earlier = CapabilityHost(EarlierGossip())
    var txids: CapabilityHost<TxIDsCapability> = CapabilityHost(TxIDsCapability())

    /// In the order in which they are offered to peers.
    static let all: [HostMember<Self>] = [
        HostMember(Event.eth) { $1(&$0.eth) },
        HostMember(Event.blocks) { $1(&$0.blocks) },
        HostMember(Event.snap) { $1(&$0.snap) },
        driver,
        HostMember(Event.earlier) { $1(&$0.earlier) },
        HostMember(Event.txids) { $1(&$0.txids) },
    ]

    /// The place of the driver in `all`.
    static let driverPlace = all.firstIndex { $0.type == ObjectIdentifier((any ConsensusHosting).self) } ?? 0

    private static let driver = HostMember<Self>(
        (any ConsensusHosting).self, show: { $1($0.consensus) }, place: { $0.consensus.index = $1 },
        sent: { $0.consensus.sent($1) },
        take: { hosts, call, node in
            let effects = node.lend { hosts.consensus.take(call, &$0) }
            return HostAnswer(effects.map { $0.map(Event.consensus) }, deadline: hosts.consensus.deadline)
        })

    var members: [HostMember<Self>] { Self.all }
    var roster = HostRoster<Event>()

    /// - Parameter unixTime: the time of day in seconds. By it the blocks that peers have now are known to have access lists, or not.
    init(
        _ configuration: EthConfiguration, _ store: ChainStore, genesis: Header, head: ChainHead, unixTime: UInt64,
        timeoutScale: Int = 1
    ) throws(StorageError) {
        let config = configuration.genesis.config
        let forks = ForkSchedule(config: config, genesisHash: genesis.hash, genesisTime: genesis.timestamp)
        let view = EthView(networkID: configuration.networkID, genesisHash: genesis.hash, forks: forks, head: head)
        eth = CapabilityHost(
            EthSessions(
                chain: view, server: ChainServer(store), withCells: configuration.blobVerifier != nil,
                newest: configuration.newestEth))
        blocks = CapabilityHost(BlockGossip(mesh: TopicLimits().scaled(by: timeoutScale)))
        blocks.capability.headNumber = head.number
        // Each chain has the state of its genesis block. One that isn't executed may have that of its head from a file.
        let hasState = head.number > 0 ? try store.stateHead()?.block.hash == head.hash : false
        let isServing = configuration.executor != nil || configuration.sync == .snap || hasState
        snap = CapabilityHost(
            SnapSessions(
                isServing ? StateServer(store) : nil,
                hasAccessLists: config.amsterdamTime.map { $0 <= unixTime } ?? false))
        consensus = try configuration.consensus.hosted(head, in: store)
        place(from: 0)
    }
}
