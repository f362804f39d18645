import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingGossip
import StarlingKeyValue
import StarlingStorage
import StarlingSync
import StarlingTopics

/// The capabilities of a chain, each with its host.
///
/// To add one, add a property, a case of `ID` and a case of `Event`. The compiler finds the switches that must handle them.
struct ChainHosts: Sendable {
    /// The cases are in the order in which the capabilities are offered to peers.
    enum ID: UInt64, CaseIterable, Sendable {
        case eth = 1, blocks, snap, consensus, txids, validators, branches
    }

    enum Event: Sendable {
        case eth(EthSessions.Event)
        case blocks(BlockGossip.Event)
        case snap(SnapSessions.Event)
        case consensus(any Sendable)
        case txids(TxIDsCapability.Event)
        case validators(ValidatorRelay.Event)
        case branches(BranchExchange.Event)
    }

    var eth: CapabilityHost<EthSessions>
    var blocks: CapabilityHost<BlockGossip>
    var snap: CapabilityHost<SnapSessions>
    /// The type-erased consensus engine.
    var consensus: any ConsensusHosting
    var txids = CapabilityHost(TxIDsCapability())
    var validators: CapabilityHost<ValidatorRelay>
    var branches: CapabilityHost<BranchExchange>
    var roster = HostRoster<ID, Event>()

    /// The capabilities that don't depend on the consensus engine.
    static let names: [CapabilityName] = [
        EthSessions.descriptors, BlockGossip.descriptors, SnapSessions.descriptors, TxIDsCapability.descriptors,
    ].joined().map(\.name)

    init(
        _ configuration: EthConfiguration, _ store: ChainStore, genesis: Header, head: ChainHead, timeoutScale: Int = 1
    ) throws(StorageError) {
        let config = configuration.genesis.config
        let forks = ForkSchedule(config: config, genesisHash: genesis.hash, genesisTime: genesis.timestamp)
        let view = EthView(networkID: configuration.networkID, genesisHash: genesis.hash, forks: forks, head: head)
        eth = CapabilityHost(
            EthSessions(
                chain: view, server: ChainServer(store, rules: configuration.rules),
                withCells: configuration.blobVerifier != nil,
                newest: configuration.newestEth))
        blocks = CapabilityHost(BlockGossip(mesh: TopicLimits().scaled(by: timeoutScale)))
        blocks.capability.headNumber = head.number
        // The genesis state doesn't count, because every node has it. A non-executing node may have imported its head
        // state from a file.
        let hasState = head.number > 0 ? try StateLead.executedBlock(of: store)?.hash == head.hash : false
        let isServing = configuration.executor != nil || configuration.sync == .snap || hasState
        // The list of capabilities is fixed, so it has snap/2 from the start, and `EthNode` withholds it until the fork.
        snap = CapabilityHost(
            SnapSessions(isServing ? StateServer(store) : nil, hasAccessLists: config.amsterdamTime != nil))
        consensus = try configuration.consensus.hosted(head, in: store)
        validators = CapabilityHost(ValidatorRelay(configuration.consensus.validatorChannel))
        branches = CapabilityHost(
            BranchExchange(
                store, head: head, finalized: consensus.chain.finalized?.number ?? 0,
                isAnnouncing: configuration.exchangesBranches, timeoutScale: timeoutScale))
        assignIndices(from: 0)
    }

    /// Assigns the capabilities their indices in the node's list.
    mutating func assignIndices(from first: Int) {
        roster = HostRoster(firstIndex: first)
        for host in ID.allCases {
            switch host {
            case .eth: eth.join(&roster, as: host)
            case .blocks: blocks.join(&roster, as: host)
            case .snap: snap.join(&roster, as: host)
            case .consensus: consensus.join(&roster, as: host)
            case .txids: txids.join(&roster, as: host)
            case .validators: validators.join(&roster, as: host)
            case .branches: branches.join(&roster, as: host)
            }
        }
    }

    /// Returns a copy of a host, so use it only for infrequent queries.
    subscript(host: ID) -> any CapabilityHosting {
        switch host {
        case .eth: eth
        case .blocks: blocks
        case .snap: snap
        case .consensus: consensus
        case .txids: txids
        case .validators: validators
        case .branches: branches
        }
    }

    var all: [any CapabilityHosting] { roster.hosts.map { self[$0] } }

    /// Calls a host, and queues its effects.
    mutating func call(_ host: ID, _ call: HostCall, _ kernel: inout HostContext<any Sendable>) {
        switch host {
        case .eth: roster.enqueue(eth.call(call, &kernel), from: host, as: Event.eth)
        case .blocks: roster.enqueue(blocks.call(call, &kernel), from: host, as: Event.blocks)
        case .snap: roster.enqueue(snap.call(call, &kernel), from: host, as: Event.snap)
        case .consensus: roster.enqueue(consensus.dispatch(call, &kernel), from: host, as: Event.consensus)
        case .txids: roster.enqueue(txids.call(call, &kernel), from: host, as: Event.txids)
        case .validators: roster.enqueue(validators.call(call, &kernel), from: host, as: Event.validators)
        case .branches: roster.enqueue(branches.call(call, &kernel), from: host, as: Event.branches)
        }
    }

    /// Counts a message that is sent to one peer.
    mutating func sent(_ message: OutboundMessage) {
        switch roster.owner(of: message.capability) {
        case .eth: eth.sent(message)
        case .blocks: blocks.sent(message)
        case .snap: snap.sent(message)
        case .consensus: consensus.sent(message)
        case .txids: txids.sent(message)
        case .validators: validators.sent(message)
        case .branches: branches.sent(message)
        }
    }
}
