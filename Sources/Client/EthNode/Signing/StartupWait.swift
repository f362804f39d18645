import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO

/// A validator's brief wait, after every start, for its peers and for the blocks that they claim to have. Only valid
/// blocks extend it.
struct StartupWait: Sendable {
    /// How long to wait for peers to connect.
    private static let connectTime: Duration = .seconds(3)
    /// How long a peer that claims a better chain may take to deliver a block of it.
    private static let proofTime: Duration = .seconds(8)

    private let staticPeers: [PublicKey]
    private let timeoutScale: Int
    private let firstHead: UInt64
    /// Whether the validator has neither blocks nor a signed height.
    private let isNew: Bool
    /// The Unix time of the node's start, in seconds.
    private var startedAt: UInt64?
    /// The number of the head, and when it became the head.
    private var progress: (head: UInt64, since: Instant)?
    private(set) var isOver: Bool
    private(set) var deadline: Instant?

    /// - Parameter node: nil for a node that doesn't sign.
    init(_ node: NodeConfiguration?, head: UInt64, hasSigned: Bool) {
        staticPeers = node?.staticPeers.map(\.publicKey) ?? []
        timeoutScale = node?.timeoutScale ?? 1
        firstHead = head
        isNew = head == 0 && !hasSigned
        isOver = !hasSigned && node?.hasConfiguredPeers != true
    }

    mutating func update(_ view: SigningGate.View) {
        guard !isOver else { return }
        let start = startedAt ?? view.unixTime
        let since = progress.flatMap { $0.head == view.head.number ? $0.since : nil } ?? view.now
        startedAt = start
        progress = (view.head.number, since)
        let isBehind = view.peers.contains(where: \.isAhead)
        let isConnected = !view.peers.isEmpty && staticPeers.allSatisfy(view.peers.map(\.key).contains)
        let hasNewBlock = view.head.number > firstHead && view.head.isNewer(than: start)
        // The first peer to connect could be anybody, so without static peers only a new validator skips the wait.
        let hasHeardAll = isConnected && (!staticPeers.isEmpty || isNew)
        let end = since + (isBehind ? Self.proofTime : Self.connectTime) * timeoutScale
        isOver = hasNewBlock || hasHeardAll && !isBehind || end <= view.now
        deadline = isOver ? nil : end
    }
}

extension NodeConfiguration {
    fileprivate var hasConfiguredPeers: Bool {
        !staticPeers.isEmpty || discoveryEnabled && !bootnodes.isEmpty || peerSources != PeerSourceOptions()
    }
}
