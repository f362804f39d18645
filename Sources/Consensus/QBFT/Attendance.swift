import StarlingBlocks
import StarlingDevP2P
import StarlingPrimitives
import StarlingStorage

/// Tracks which validators are absent, and whether another node uses this node's key. It only informs the operator.
///
/// A validator is absent from when it misses its turn to propose until it signs a message or a block. Missing seals prove
/// nothing, because a block has only those of the fastest quorum.
struct Attendance: Sendable {
    /// The block that is being decided.
    private struct Height: Sendable {
        let parent: ChainHead
        let validators: ValidatorSet
        /// The address of this node's key.
        let own: Address?
        /// The blocks that this node has built; nil if it may have built others before a restart.
        var built: Set<Hash32>?
        var heard: Set<Address> = []
    }

    private var height: Height?
    private var missing: Set<Address> = []
    /// The Unix time of the first height, in seconds. Older blocks may be from an earlier run of this node.
    private var startedAt: UInt64?
    /// The number of blocks that another node has proposed with this node's key.
    private(set) var duplicateKeyBlocks: UInt64 = 0

    /// Begins the height after `head`.
    ///
    /// - Returns: a warning if another node has proposed `head` with the key of `own`.
    mutating func begin(after head: ChainHead, validators: [Address], own: Address?, isResumed: Bool, unixTime: UInt64)
        -> String?
    {
        let start = startedAt ?? unixTime
        startedAt = start
        let last = height
        height = Height(parent: head, validators: ValidatorSet(validators), own: own, built: isResumed ? nil : [])
        defer {
            missing.formIntersection(validators)
            if !missing.isEmpty { missing.subtract(head.header.bftSealers.union([head.header.beneficiary])) }
        }
        guard let last, last.parent.hash == head.header.parentHash else { return nil }
        let proposers = last.validators.all.indices.lazy.compactMap {
            last.validators.proposer(after: last.parent.header, round: UInt64($0))
        }
        for proposer in proposers {
            if proposer == head.header.beneficiary { break }
            if proposer != own, !last.heard.contains(proposer) { missing.insert(proposer) }
        }
        guard head.header.beneficiary == own, head.timestamp > start, last.built?.contains(head.hash) == false else {
            return nil
        }
        duplicateKeyBlocks += 1
        return "another node proposed block \(head.number) with this node's validator key; stop one of the two"
    }

    mutating func built(_ block: Hash32) { height?.built?.insert(block) }

    /// Records a valid message from a validator.
    mutating func heard(_ validator: Address) {
        missing.remove(validator)
        height?.heard.insert(validator)
    }

    /// Empty until the first height has begun.
    func metrics(round: UInt64) -> [NamedMetric] {
        guard let validators = height?.validators else { return [] }
        let count = absent(round: round).count
        let margin = validators.all.count - count - validators.quorum
        return [
            .gauge(
                "qbft_absent_validators", "Validators that missed their turn and have been silent since.", Double(count)
            ),
            .gauge("qbft_quorum_margin", "Further validators that may fail before the chain halts.", Double(margin)),
            .counter(
                "qbft_duplicate_key_blocks_total", "Blocks that another node proposed with this node's key.",
                duplicateKeyBlocks),
        ]
    }

    /// Returns the absent validators, in ascending order.
    ///
    /// - Parameter round: this node's round. After the first one, every other validator should have sent a message.
    func absent(round: UInt64) -> [Address] {
        guard let height else { return [] }
        return height.validators.all.filter {
            missing.contains($0) || round > 0 && $0 != height.own && !height.heard.contains($0)
        }
    }
}
