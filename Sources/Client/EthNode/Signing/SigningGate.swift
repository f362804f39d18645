import Chain
import Consensus
import DevP2P
import EthCrypto
import KeyValue
package import NodeCore
import NodeRecord
import Primitives
import SansIO
import Storage
import Sync

/// Keeps a consensus engine from signing until its node has caught up. Once open, it stays open.
///
/// After every start, the validator briefly waits for its peers, and for the blocks that they claim to have. Only valid blocks
/// extend that wait. After a rollback of its database, it also waits without a time limit for `SigningRecord.Evidence`.
struct SigningGate: Sendable {
    /// How long to wait for peers to connect.
    private static let connectTime: Duration = .seconds(3)
    /// How long a peer that claims a better chain may take to deliver a block of it.
    private static let proofTime: Duration = .seconds(8)

    private var record: SigningRecord?
    private var staticPeers: [PublicKey] = []
    private var timeoutScale: Int = 1
    private var isOnlyValidator: Bool = false
    private var hasHadPeer: Bool = false
    private let firstHead: UInt64
    /// The Unix time of the node's start, in seconds.
    private var startedAt: UInt64?
    /// The number of the head, and when it became the head.
    private var progress: (head: UInt64, since: Instant)?
    private var isCatchingUp: Bool = false
    private(set) var deadline: Instant?

    init(_ configuration: EthConfiguration, _ node: NodeConfiguration?, _ store: ChainStore, head: ChainHead)
        throws(StorageError)
    {
        firstHead = head.number
        guard let producer = configuration.producer, let node else { return }
        record = try SigningRecord.read(from: store.store)
        hasHadPeer = record?.height ?? 0 > 0
        staticPeers = node.staticPeers.map(\.publicKey)
        timeoutScale = node.timeoutScale
        isCatchingUp = hasHadPeer || node.hasConfiguredPeers
        isOnlyValidator =
            isRecovering && (try? configuration.rules.producers(after: head, chain: store))?.all == [producer]
    }

    /// Whether the validator awaits evidence after a rollback of its database.
    var isRecovering: Bool { record?.awaited ?? .unneeded != .unneeded }
    var isOpen: Bool { !isCatchingUp && !isRecovering }

    /// The record that chain jobs advance; nil if there is nothing to record.
    var activeRecord: SigningRecord? { hasHadPeer && !isRecovering ? record : nil }

    var metric: NamedMetric {
        .gauge(
            "consensus_signing_suspended", "1 while a restored validator waits before it signs.", isRecovering ? 1 : 0)
    }

    /// Initializes the engine's view of the chain, so that it starts without permission to sign if the gate is closed.
    func hold(_ engine: inout any ConsensusHosting, at tip: ChainTip) {
        _ = engine.updateView(to: tip, isSyncing: false, maySign: isOpen)
        engine.chain.isRecovering = isRecovering
    }

    mutating func peerJoined() { hasHadPeer = true }

    mutating func recorded(height: UInt64) { record?.height = height }

    mutating func update(head: ChainHead, _ downloader: BlockDownloader, _ node: inout ChainContext) {
        guard !isOpen else { return }
        let start = startedAt ?? node.unixTime.unixSeconds
        let since = progress.flatMap { $0.head == head.number ? $0.since : nil } ?? node.now
        startedAt = start
        progress = (head.number, since)
        let peers = node.members
        let ahead = peers.filter(downloader.claimsBetterChain).map(\.publicKey)
        let isConnected = !peers.isEmpty && staticPeers.allSatisfy(peers.map(\.publicKey).contains)
        // The extra second allows for blocks that are accepted a second before their timestamp.
        let hasNewBlock = head.number > firstHead && head.timestamp > start + 1

        let end = since + (ahead.isEmpty ? Self.connectTime : Self.proofTime) * timeoutScale
        // The first peer to connect could be anybody, so without static peers only a node at genesis skips the wait.
        let hasHeardAll = isConnected && (!staticPeers.isEmpty || firstHead == 0)
        if hasNewBlock || hasHeardAll && ahead.isEmpty || end <= node.now { isCatchingUp = false }
        deadline = isCatchingUp ? end : nil

        guard let record, isRecovering else { return }
        // If this node is the only validator, nobody else can seal a new block. It then relies on its static peers: it
        // must have caught up with them, and have received later blocks.
        let isLevel = !staticPeers.isEmpty && isConnected && !ahead.contains(where: staticPeers.contains)
        let isProven =
            record.awaited != .newBlock || head.timestamp > record.restoredAt &+ 1
            || isOnlyValidator && isLevel && head.number > firstHead
        guard isProven, head.number >= record.height else { return }
        self.record?.awaited = .unneeded
        node.emit(.signingResumed(head: head.number))
    }

    /// Returns a warning that names the evidence that the validator awaits; nil if it isn't recovering.
    func warning(head: UInt64) -> String? {
        guard let record, isRecovering else { return nil }
        let evidence =
            head < record.height
            ? "peers supply block \(record.height), which its key may have signed"
            : "a new block from its peers shows that it is current"
        return "this validator's database was restored, rewound or lost, so it doesn't sign until \(evidence); "
            + "if no node has a block after \(head), restart with \(Standstill.resumeOption) \(head)"
    }
}

extension NodeConfiguration {
    package var hasConfiguredPeers: Bool {
        !staticPeers.isEmpty || discoveryEnabled && !bootnodes.isEmpty || peerSources != PeerSourceOptions()
    }
}
