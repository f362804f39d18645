package import Chain
package import NodeCore
import Primitives
package import SansIO

/// Keeps a consensus engine from signing until the `StartupWait` is over, and the chain has the evidence that `SigningRule`
/// has asked for. It also keeps the record that chain jobs write.
package struct SigningGate: Sendable {
    /// The node's view of its chain and its peers.
    package struct View: Sendable {
        let head: SigningRule.Head
        let peers: [SigningStatus.Peer]
        let now: Instant
        let unixTime: UInt64

        package init(head: SigningRule.Head, peers: [SigningStatus.Peer], now: Instant, unixTime: UInt64) {
            self.head = head
            self.peers = peers
            self.now = now
            self.unixTime = unixTime
        }
    }

    /// Nil unless the node is a validator that records its signed height.
    private var record: SigningRecord?
    /// The record on disk.
    private var written: SigningRecord?
    private var requested: SigningRecord?
    private var startup: StartupWait
    private var hasHadPeer: Bool
    var hasFinality: Bool
    private let wasEmpty: Bool
    /// The highest block that the engine has been given to sign since the start.
    private var highest: UInt64 = 0
    /// Nil without instant finality.
    private var ownBlocks: OwnBlocks?
    /// The block on which another node has put this key's signature.
    private var foreignBlock: UInt64?

    /// - Parameter node: nil for a node that doesn't sign.
    package init(
        _ record: SigningRecord?, _ node: NodeConfiguration?, isFinalAtOnce: Bool, hasFinality: Bool, head: UInt64,
        now: Instant
    ) {
        self.record = record
        written = record
        hasHadPeer = record.map { $0.height > 0 || $0.awaited != .unneeded } ?? false
        startup = StartupWait(node, head: head, hasHadPeer: hasHadPeer)
        self.hasFinality = hasFinality
        wasEmpty = head == 0
        if let record, isFinalAtOnce { ownBlocks = OwnBlocks(above: max(record.height, head), since: now) }
    }

    /// Whether the validator waits without a time limit.
    package var isSuspended: Bool { record.map { $0.isLocked || $0.awaited != .unneeded } ?? false }
    package var isOpen: Bool { startup.isOver && !isSuspended }
    var deadline: Instant? { startup.deadline }
    /// Without finality a competing block is only a reorg, so an empty database may start a new chain.
    private var mayStartOver: Bool { wasEmpty && !hasFinality }

    // MARK: The record

    /// The write of the next chain job; nil if there is no record to keep.
    package var nextWrite: SigningWrite? {
        guard let record, !record.isLocked else { return nil }
        return SigningWrite(record: record, written: written, advances: hasHadPeer && !isSuspended)
    }

    /// Returns true once for each change of the record that no job has written. If that write fails, later jobs repeat it.
    package mutating func takeWriteRequest() -> Bool {
        guard record != written, record != requested else { return false }
        requested = record
        return true
    }

    package mutating func peerJoined(head: UInt64) {
        hasHadPeer = true
        cover(head)
    }

    /// Called after a chain job.
    ///
    /// - Parameters:
    ///   - written: the record that the job has written, if any.
    ///   - signable: the block that the job has built or validated, if any.
    package mutating func jobCompleted(written: SigningRecord?, signable: Header?, head: UInt64) {
        // The record may have changed while the job ran. That must not undo what the job has added.
        if let written, let height = record?.height, written.height > self.written?.height ?? 0 {
            record?.height = max(height, written.height)
        }
        self.written = written ?? self.written
        if let signable {
            highest = max(highest, signable.number)
            ownBlocks?.add(signable)
        }
        ownBlocks?.exempt(upTo: head)
        cover(head)
    }

    /// Raises the record to all that a peer can get from this node.
    private mutating func cover(_ head: UInt64) {
        guard hasHadPeer, !isSuspended, let height = record?.height else { return }
        record?.height = max(height, head, highest)
    }

    // MARK: Waiting

    /// - Returns: whether the validator has stopped being suspended.
    package mutating func update(_ view: View) -> Bool {
        startup.update(view)
        guard let record, isSuspended, !record.isLocked, foreignBlock == nil else { return false }
        let hasNewBlock = view.head.isNewer(than: record.since)
        let hasCaughtUp = view.head.number >= record.height && (record.awaited != .newBlock || hasNewBlock)
        // A running chain has passed the operator's block by now. Its new blocks show that this node is current.
        let isPassed = record.resumeAfter.map { $0 < view.head.number && hasNewBlock } ?? false
        let mayLower =
            (record.resumeAfter == view.head.number || mayStartOver) && !view.peers.contains(where: \.isAhead)
        guard hasCaughtUp || startup.isOver && (isPassed || mayLower) else { return false }
        reopen(at: view)
        return true
    }

    /// The operator's override: lowers the record to the head, unless the node knows of later blocks.
    package mutating func resume(_ view: View) -> SigningStatus {
        let outcome: SigningStatus.Outcome =
            switch record {
            case nil: .noRecord
            case let record? where record.isLocked: .locked
            case _ where !isSuspended: .notWaiting
            case _ where view.peers.contains(where: \.isAhead): .behind
            case _: startup.isOver ? .resumed : .starting
            }
        let status = SigningStatus(outcome: outcome, signed: record?.signed, head: view.head.number, peers: view.peers)
        if outcome == .resumed { reopen(at: view) }
        return status
    }

    private mutating func reopen(at view: View) {
        let height = max(view.head.number, highest)
        record = record.map { SigningRecord(owner: $0.owner, height: height, past: $0.past) }
        foreignBlock = nil
        // Votes for the next block that were made before now may still be under way.
        ownBlocks = ownBlocks.map { _ in OwnBlocks(above: max(view.head.number &+ 1, height), since: view.now) }
    }

    /// Suspends the validator if a block has a signature of its key that this node hasn't made.
    ///
    /// - Parameter isSigned: whether the key has signed the block. It is called only for new blocks of other nodes.
    package mutating func inspect(_ header: Header, now: Instant, unixTime: UInt64, isSigned: () -> Bool) {
        guard let record, !record.isLocked, let ownBlocks else { return }
        let isForeign = ownBlocks.isForeign(header, now: now, unixTime: unixTime)
        // Only a block without this key's signature may end the wait for the other validators.
        let wouldEndWait = record.awaited == .newBlock && SigningRule.Head(header).isNewer(than: record.since)
        guard isForeign || wouldEndWait, isSigned() else { return }
        suspend(after: SigningRule.Head(header), isForeign: isForeign)
    }

    /// Suspends the validator if a final block of another branch, which has its key's signature, was made since the start.
    package mutating func inspect(conflicting block: SigningRule.Head, now: Instant, unixTime: UInt64) {
        guard record?.isLocked == false, ownBlocks?.isNew(block, now: now, unixTime: unixTime) == true else { return }
        suspend(after: block, isForeign: true)
    }

    private mutating func suspend(after block: SigningRule.Head, isForeign: Bool) {
        guard let since = record?.since else { return }
        // The record lacks what the other node signs, so a restart doesn't end the wait.
        record?.awaited = .newBlock
        record?.since = max(since, block.timestamp)
        guard isForeign else { return }
        foreignBlock = foreignBlock ?? block.number
        record?.resumeAfter = nil
    }

    /// Returns what the validator waits for, and the remedy; nil unless it is suspended.
    package func warning(head: UInt64) -> String? {
        guard let record, isSuspended else { return nil }
        if record.isLocked { return SigningStatus.lockWarning }
        let command = "run 'starling \(SigningStatus.command) --datadir DIR'"
        if let foreignBlock {
            return "another node has signed block \(foreignBlock) with this validator's key, so this one has stopped "
                + "signing; stop one of the two, and if the remaining one doesn't sign, \(command) for it"
        }
        let evidence =
            if mayStartOver || record.resumeAfter == head {
                "the start-up wait has ended, and no peer is ahead"
            } else if head < record.height {
                "peers supply block \(record.height), which its key may have signed"
            } else {
                "the other validators seal a new block"
            }
        return "this validator's database may lack blocks that its key has signed, so it doesn't sign until "
            + "\(evidence); if no other node uses the key or has a block after \(head), \(command), or restart with --miner.resume-after \(head)"
    }
}
