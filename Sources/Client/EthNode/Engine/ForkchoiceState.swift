package import StarlingBlocks
package import StarlingEngines
import StarlingKeyValue
package import StarlingPrimitives
import StarlingStorage

/// The head, safe and finalized blocks of a consensus client (Engine API, `ForkchoiceStateV1`). A zero hash means none.
package struct ForkchoiceState: Hashable, Sendable {
    package let head: Hash32
    package let safe: Hash32
    package let finalized: Hash32

    package init(head: Hash32, safe: Hash32, finalized: Hash32) {
        self.head = head
        self.safe = safe
        self.finalized = finalized
    }

    /// Returns which of the safe and the finalized block isn't an ancestor of the head; nil if both are.
    ///
    /// - Parameter knowsAllAncestors: if false, an unknown block passes.
    func misplaced(below header: Header, in store: ChainStore, knowsAllAncestors: Bool) throws(StorageError)
        -> Finality?
    {
        // The new head is a canonical block below the finalized one. Such a call is ignored, so it needs no check.
        if try header.number < store.newest(.finalized)?.number ?? 0, try store.isCanonical(head) { return nil }
        for (finality, hash) in [(Finality.finalized, finalized), (.safe, safe)] where !hash.isZero {
            guard try isAncestor(hash, of: header, in: store) ?? !knowsAllAncestors else { return finality }
        }
        return nil
    }

    /// Returns whether a block is the head or one of its ancestors; nil if the block is unknown.
    private func isAncestor(_ hash: Hash32, of header: Header, in store: ChainStore) throws(StorageError) -> Bool? {
        guard let number = try store.number(of: hash) else { return nil }
        var cursor = BlockID(number: header.number, hash: head)
        while cursor.number > number {
            if try store.canonicalHash(cursor.number) == cursor.hash { return try store.canonicalHash(number) == hash }
            guard let parent = try store.header(number: cursor.number, hash: cursor.hash)?.parentHash else {
                throw .damaged(reason: "block \(head) has no stored ancestor \(cursor.number)")
            }
            cursor = BlockID(number: cursor.number - 1, hash: parent)
        }
        return cursor.hash == hash
    }
}

/// The attributes of the next block (Engine API, `PayloadAttributesV1` to `V4`).
package struct PayloadAttributes: Sendable {
    package let timestamp: UInt64
    package let prevRandao: Hash32
    package let feeRecipient: Address
    package var withdrawals: [Withdrawal]?
    package var parentBeaconBlockRoot: Hash32?
    package var slotNumber: UInt64?
    package var targetGasLimit: UInt64?

    package init(timestamp: UInt64, prevRandao: Hash32, feeRecipient: Address) {
        self.timestamp = timestamp
        self.prevRandao = prevRandao
        self.feeRecipient = feeRecipient
    }
}

extension BlockDraft {
    /// Creates the draft of the block that a consensus client has requested.
    package init(_ attributes: PayloadAttributes, on parent: Hash32) {
        self.init(parent: parent, timestamp: attributes.timestamp, author: attributes.feeRecipient)
        difficulty = .zero
        mixHash = attributes.prevRandao
        withdrawals = attributes.withdrawals ?? []
        parentBeaconBlockRoot = attributes.parentBeaconBlockRoot ?? .zero
        slotNumber = attributes.slotNumber ?? 0
    }
}
