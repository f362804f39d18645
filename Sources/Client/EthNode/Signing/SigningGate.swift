package import StarlingBlocks
import StarlingEthCrypto
package import StarlingKeyValue
package import StarlingNodeCore
import StarlingPrimitives
package import StarlingSansIO

/// Keeps a consensus engine from signing until the `StartupWait` is over, and the chain has the evidence that `SigningRule`
/// has asked for. It also keeps the record that chain jobs write.
package struct SigningGate: Sendable {
    /// The node's view of its chain and its peers.
    package struct View: Sendable {
        let head: SigningRule.Head
        let peers: [SigningStatus.Peer]
        /// The nodes that have refused this one, because another node with its ID is connected to them.
        var witnesses: Set<NodeID> = []
        let now: Instant
        let unixTime: UInt64
    }

    /// A chain job's update of the record. It precedes the engine's signature.
    package struct Write: Sendable {
        let record: SigningRecord
        let written: SigningRecord?
        let isSuspended: Bool

        /// - Parameter height: the number of the job's built block, validated proposal or new head.
        /// - Returns: the record that was written; nil if it hasn't changed.
        package func perform(
            height: UInt64?, in store: any KeyValueStore, and external: (any SignedHeightStore)?
        ) throws(StorageError) -> SigningRecord? {
            var record = record
            if !isSuspended, let height { record.height = max(record.height, height) }
            guard record != written else { return nil }
            try record.write(to: store, and: external)
            return record
        }
    }

    /// Nil unless the node is a validator that records its signed height.
    private var record: SigningRecord?
    /// The record on disk.
    private var written: SigningRecord?
    private var requested: SigningRecord?
    private var startup: StartupWait
    private let isFinalAtOnce: Bool
    /// The highest block that the engine has been given to sign since the start.
    private var highest: UInt64 = 0
    private var ownBlocks: OwnBlocks
    /// The block on which another node has put this key's signature.
    private var foreignBlock: UInt64?
    /// The witnesses whose chains are unknown. Nil once the node has shared a block, because seals are then the evidence.
    private var witnesses: Set<NodeID>?

    /// - Parameter node: nil for a node that doesn't sign.
    package init(_ record: SigningRecord?, _ node: NodeConfiguration?, isFinalAtOnce: Bool, head: UInt64, now: Instant)
    {
        self.record = record
        written = record
        self.isFinalAtOnce = isFinalAtOnce
        startup = StartupWait(node, head: head, hasSigned: record.map { $0.height > 0 || $0.isWaiting } ?? false)
        ownBlocks = OwnBlocks(above: max(record?.height ?? 0, head), since: now)
        witnesses = record == nil || head > 0 || record?.resumeAfter != nil ? nil : []
    }

    /// Whether the validator waits without a time limit.
    package var isSuspended: Bool { record?.isWaiting == true || witnesses?.isEmpty == false }
    package var isOpen: Bool { startup.isOver && !isSuspended }
    var watchesWitnesses: Bool { witnesses != nil }
    var deadline: Instant? { startup.deadline }

    // MARK: The record

    /// The write of the next chain job; nil if there is no record to keep.
    package var nextWrite: Write? {
        record.flatMap { $0.isLocked ? nil : Write(record: $0, written: written, isSuspended: $0.isWaiting) }
    }

    /// Returns true once for each change of the record that no job has written. If that write fails, later jobs repeat it.
    package mutating func takeWriteRequest() -> Bool {
        guard record != written, record != requested else { return false }
        requested = record
        return true
    }

    /// Called after a chain job, with the record that it has written and the block that it has built or validated.
    package mutating func jobCompleted(written: SigningRecord?, signable: Header?, head: UInt64) {
        guard let current = record else { return }
        highest = max(highest, signable?.number ?? 0)
        // The record may have changed while the job ran. That must not undo what the job has added.
        let added = written.flatMap { $0.height > self.written?.height ?? 0 ? $0.height : nil } ?? 0
        record?.height = max(current.height, added, current.isWaiting ? 0 : max(head, highest))
        self.written = written ?? self.written
        if let signable { ownBlocks.add(signable) }
        ownBlocks.exempt(upTo: head)
    }

    // MARK: Waiting

    /// - Returns: whether the validator has stopped being suspended.
    package mutating func update(_ view: View) -> Bool {
        let wasSuspended = isSuspended
        startup.update(view)
        if view.head.number > 0, !view.peers.isEmpty { witnesses = nil }
        witnesses = witnesses?.subtracting(view.peers.filter { !$0.isAhead }.map(\.key.nodeID)).union(view.witnesses)
        if let record, record.isWaiting, !record.isLocked, foreignBlock == nil {
            let hasNewBlock = view.head.isNewer(than: record.since)
            let hasCaughtUp = view.head.number >= record.height && (record.awaited != .newBlock || hasNewBlock)
            // A running chain has passed the operator's block by now. Its new blocks show that this node is current.
            let isPassed = record.resumeAfter.map { $0 < view.head.number && hasNewBlock } ?? false
            let mayLower = record.mayResume(at: view.head.number, hasPeer: !view.peers.isEmpty)
            if hasCaughtUp || startup.isOver && (isPassed || mayLower && !view.peers.contains(where: \.isAhead)) {
                reopen(at: view)
            }
        }
        return wasSuspended && !isSuspended
    }

    /// The operator's override: lowers the record to the head, unless the node knows of later blocks.
    package mutating func resume(_ view: View, isForced: Bool) -> SigningStatus {
        let outcome: SigningStatus.Outcome =
            switch record {
            case nil: .noRecord
            case let record? where record.isLocked: .locked
            case _ where !isSuspended: .notWaiting
            case _ where view.peers.contains(where: \.isAhead): .behind
            case _ where !startup.isOver: .starting
            case _ where isForced || !view.peers.isEmpty: .resumed
            case let record?: record.signed.isFar(above: view.head.number) || !record.isWaiting ? .alone : .resumed
            }
        let status = SigningStatus(outcome: outcome, signed: record?.signed, head: view.head.number, peers: view.peers)
        guard outcome == .resumed else { return status }
        witnesses = nil
        reopen(at: view)
        return status
    }

    private mutating func reopen(at view: View) {
        let height = max(view.head.number, highest)
        record?.reopen(at: height, unixTime: view.unixTime)
        foreignBlock = nil
        // Votes for the next block that were made before now may still be under way.
        ownBlocks = OwnBlocks(above: max(view.head.number &+ 1, height), since: view.now)
    }

    /// Suspends the validator if a block has a signature of its key that the record lacks.
    ///
    /// - Parameter isSigned: whether the key has signed the block. Its argument says whether that must be proven.
    package mutating func inspect(_ header: Header, now: Instant, unixTime: UInt64, isSigned: (Bool) -> Bool) {
        guard let record, !record.isLocked else { return }
        let block = header.signingHead
        let start = ownBlocks.startTime(now: now, unixTime: unixTime)
        // Without instant finality, a second block for a height is an ordinary reorg.
        if block.isNewer(than: start), isFinalAtOnce, ownBlocks.lacks(header), isSigned(true) {
            suspend(since: block.timestamp, foreignBlock: block.number)
        } else if record.awaited == .newBlock {
            // Only a block without this key's signature may end the wait for the other validators.
            if block.isNewer(than: record.since), isSigned(false) { suspend(since: block.timestamp) }
        } else if block.timestamp < start, ownBlocks.lacks(header), isSigned(false) {
            suspend(since: unixTime)
        }
    }

    /// Suspends the validator if a block that isn't in its chain, and has its key's signature, was made since the start.
    package mutating func inspect(conflicting block: SigningRule.Head, now: Instant, unixTime: UInt64) {
        let start = ownBlocks.startTime(now: now, unixTime: unixTime)
        guard record?.isLocked == false, isFinalAtOnce, block.isNewer(than: start) else { return }
        suspend(since: block.timestamp, foreignBlock: block.number)
    }

    /// Anybody can replay an old proposal or vote, so only a new one is evidence.
    mutating func inspect(votedOn header: Header, now: Instant, unixTime: UInt64) {
        if ownBlocks.lacks(header) { inspect(conflicting: header.signingHead, now: now, unixTime: unixTime) }
    }

    /// The record is incomplete, so a restart doesn't end the wait.
    private mutating func suspend(since time: UInt64, foreignBlock number: UInt64? = nil) {
        let since = max(record?.since ?? 0, time)
        record?.awaited = .newBlock
        record?.since = since
        foreignBlock = foreignBlock ?? number
        if number != nil { record?.resumeAfter = nil }
    }

    /// Returns what the validator waits for, and the remedy; nil unless it is suspended.
    package func warning(head: UInt64) -> String? {
        guard let record, isSuspended else { return nil }
        if record.isLocked { return SigningStatus.lockWarning }
        let command = "run 'starling validators resume --datadir DIR'"
        let twin =
            foreignBlock.map { "has signed block \($0) with this validator's key, so this one has stopped signing" }
            ?? witnesses?.min().map {
                "with this validator's ID is connected to node \($0.short), so this one doesn't sign"
            }
        if let twin {
            return "another node \(twin); stop one of the two, and if the remaining one doesn't sign, \(command) for it"
        }
        let start = "this validator's database may lack blocks that its key has signed, so it doesn't sign until "
        if record.resumeAfter == head { return start + "it has compared its head with its peers'" }
        let evidence =
            head < record.height
            ? "peers supply block \(record.height), which its key may have signed"
            : "the other validators seal a new block"
        let remedy =
            head == 0
            ? "if no other node has blocks, and you want to start the network over,"
            : "if the chain stays halted, and no other node uses the key or has a block after \(head), \(command), or"
        return start + "\(evidence); \(remedy) restart with --miner.resume-after \(head)"
    }
}
