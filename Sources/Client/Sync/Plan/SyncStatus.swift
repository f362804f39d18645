/// The current stage of a node's sync, and its obstacle if it stalls.
package struct SyncStatus: Hashable, Sendable {
    /// The stages, each with its own cursor. If several have work, the first one is reported.
    package enum Stage: String, CaseIterable, Hashable, Sendable {
        /// Downloads the headers between the local chain and a trusted block.
        case headers
        /// Downloads the bodies of blocks above the head.
        case bodies
        /// Downloads the state of a recent block.
        case state
        /// Executes stored blocks up to the head.
        case execution
        /// Downloads older bodies and receipts, and indexes their transactions.
        case history
    }

    /// The cause of a stall.
    package enum Obstacle: Hashable, Sendable {
        case noPeers
        /// Peers are connected, but don't deliver the data of this block.
        case notDelivered(UInt64)
        /// All peers have pruned this block.
        case pruned(UInt64, oldestOffered: UInt64)
        case noStatePeers
        case stateNotServed
        /// Peers serve neither trie nodes nor the access lists that would complete the downloaded state.
        case noRepairMethod
        /// The downloaded state is being written, or its tries are being computed.
        case localWork
        /// The state belongs to a branch that a reorg has abandoned, or its next block was pruned locally.
        case stateUnreachable
        /// This node fails to execute or store the block.
        case failure(UInt64)
        /// Backfill is paused, because following the head needs the remaining disk space.
        case diskLow(fittingHistory: UInt64?)
    }

    /// Nil if the node has all the data that it wants and peers offer.
    package var stage: Stage?
    /// Set once the stage has made no progress for a minute, or is paused.
    package var obstacle: Obstacle?
    /// The progress towards the head; nil while the node follows it.
    package var progress: DownloadProgress?
    /// The number of blocks with complete history, of those up to the head; nil unless the stage is `history`.
    package var history: DownloadProgress?
    /// Whether the node has been synced with all history on offer, so that further backfill doesn't count as syncing.
    package var isBackfillResumed: Bool = false
    /// The block whose state is being downloaded.
    package var pivot: UInt64?
    /// Whether `--sync snap` would get past the obstacle.
    var needsSnap: Bool = false
    /// Whether `--sync snap` would delete an archive node's states.
    var isArchive: Bool = false
    /// Whether the node executes blocks.
    var isExecuting: Bool = false

    package init() {}

    /// Whether a stall keeps the node from reaching the head.
    package var isHeadStalled: Bool { obstacle != nil && stage != .history }

    /// Whether a stall leaves the chain behind its peers. A node that executes nothing follows the head without a state.
    package var isBehind: Bool { isHeadStalled && (isExecuting || stage != .state) }

    /// The obstacle with its remedy; nil if there is none.
    package var warning: String? {
        guard let stage, let obstacle else { return nil }
        var remedy = needsSnap ? "restart with --sync snap to download a recent state" : obstacle.remedy
        if needsSnap, isArchive {
            remedy =
                (obstacle == .stateUnreachable ? "" : obstacle.remedy + ", or ")
                + "give up the archived states with --sync snap --state-history 8192 --shrink-state-history"
        }
        let state = if case .diskLow = obstacle { "is paused" } else { "has made no progress for a minute" }
        return "sync \(state) (stage: \(stage.rawValue)): \(obstacle.cause); \(remedy)"
    }
}

extension SyncStatus.Obstacle {
    /// Whether other peers could remove it.
    var isCausedByPeers: Bool {
        switch self {
        case .notDelivered, .pruned, .noStatePeers, .stateNotServed, .noRepairMethod: true
        case .noPeers, .localWork, .stateUnreachable, .failure, .diskLow: false
        }
    }

    fileprivate var cause: String {
        switch self {
        case .noPeers: "this node has no peers"
        case .notDelivered(let number): "no peer delivers block \(number)"
        case .pruned(let number, let oldest):
            "it needs block \(number), but its peers have pruned the blocks below \(oldest)"
        case .noStatePeers: "no peer supports the snap protocol"
        case .stateNotServed: "no peer serves the state of a recent block"
        case .noRepairMethod: "no peer serves the trie nodes or access lists that complete the downloaded state"
        case .localWork: "the downloaded state is being written and hashed"
        case .stateUnreachable: "the stored state can't reach the head, after a deep reorganization or pruning"
        case .failure(let number): "block \(number) can't be executed or stored"
        case .diskLow: "the disk is nearly full, and new blocks need the rest"
        }
    }

    fileprivate var remedy: String {
        switch self {
        case .noPeers: "check the firewall, --bootnodes and --staticnodes"
        case .notDelivered, .pruned: "add a peer that has it with --staticnodes or admin_addPeer"
        case .noStatePeers, .stateNotServed, .stateUnreachable:
            "add a synced peer with --staticnodes, and check that the consensus client is synced"
        case .noRepairMethod: "add a peer that supports snap/1 with --staticnodes"
        case .localWork: "this can take many minutes, so wait unless the log has a disk error"
        case .failure: "see the earlier error in the log"
        case .diskLow(let length?): "free some space, or restart with --history \(length), which fits"
        case .diskLow(nil): "free some space"
        }
    }
}
