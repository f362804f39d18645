import Chain
import Consensus
import KeyValue
import Primitives
import StarlingJSONRPC
import Storage

/// The blocks that a consensus client has chosen (Engine API, `ForkchoiceStateV1`). Zero stands for none.
struct ForkchoiceState: Sendable {
    let head: Hash32
    let safe: Hash32
    let finalized: Hash32

    init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "a forkchoice state")
        head = try fields.hash("headBlockHash")
        safe = try fields.hash("safeBlockHash")
        finalized = try fields.hash("finalizedBlockHash")
    }

    /// Checks that the safe and the finalized block are ancestors of the head.
    ///
    /// - Parameter knowsAllAncestors: if false, an unknown block passes.
    func check(_ header: Header, _ chain: ChainReader, knowsAllAncestors: Bool) throws(RPCError) {
        let misplaced: Finality? = try chain.load { () throws(StorageError) in
            let store: ChainStore = chain.store
            // Such a call is ignored.
            if try header.number < store.newest(.finalized)?.number ?? 0, try store.isCanonical(head) { return nil }
            for (finality, hash) in [(Finality.finalized, finalized), (.safe, safe)] where !hash.isZero {
                guard try isAncestor(hash, in: store) ?? !knowsAllAncestors else { return finality }
            }
            return nil
        }
        if let misplaced {
            throw .invalidForkchoiceState("the \(misplaced.rawValue) block isn't an ancestor of the head")
        }
    }

    /// Returns nil for an unknown block.
    private func isAncestor(_ hash: Hash32, in store: ChainStore) throws(StorageError) -> Bool? {
        guard let number = try store.number(of: hash) else { return nil }
        var cursor: Hash32 = head
        while cursor != hash {
            guard let header = try store.header(cursor), header.number > number else { return false }
            if try store.canonicalHash(header.number) == cursor { return try store.canonicalHash(number) == hash }
            cursor = header.parentHash
        }
        return true
    }
}

/// What the next block must have (Engine API, `PayloadAttributesV1` to `V4`).
struct PayloadAttributes: Sendable {
    let timestamp: UInt64
    let prevRandao: Hash32
    let feeRecipient: Address
    let withdrawals: [Withdrawal]?
    let parentBeaconBlockRoot: Hash32?
    let slotNumber: UInt64?
    let targetGasLimit: UInt64?

    init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "payload attributes")
        timestamp = try fields.quantity("timestamp")
        prevRandao = try fields.hash("prevRandao")
        feeRecipient = try fields.address("suggestedFeeRecipient")
        withdrawals = try fields.optional("withdrawals") { (value) throws(ArgumentError) in
            try value.list { (value) throws(ArgumentError) in try Withdrawal(value) }
        }
        parentBeaconBlockRoot = try fields.optionalHash("parentBeaconBlockRoot")
        slotNumber = try fields.optionalQuantity("slotNumber")
        targetGasLimit = try fields.optionalQuantity("targetGasLimit")
    }
}

extension BlockDraft {
    /// The draft of the block that a consensus client wants.
    init(_ attributes: PayloadAttributes, on parent: Hash32) {
        self.init(parent: parent, timestamp: attributes.timestamp, author: attributes.feeRecipient)
        difficulty = .zero
        mixHash = attributes.prevRandao
        withdrawals = attributes.withdrawals ?? []
        parentBeaconBlockRoot = attributes.parentBeaconBlockRoot ?? .zero
        slotNumber = attributes.slotNumber ?? 0
    }
}
