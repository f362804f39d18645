package import StarlingBlocks
package import StarlingExecution
package import StarlingPrimitives
package import StarlingStorage

/// A client's overrides for the context of the block in which its calls are executed.
package struct BlockOverrides: Sendable {
    package var number: UInt64?
    package var time: UInt64?
    package var gasLimit: UInt64?
    package var feeRecipient: Address?
    /// Without effect after the merge.
    package var difficulty: UInt256?
    package var randomness: Hash32?
    package var baseFee: UInt256?
    package var blobBaseFee: UInt256?
    /// `beaconRoot` and `withdrawals` are only supported by `eth_simulateV1`.
    package var beaconRoot: Hash32?
    package var withdrawals: [Withdrawal]?
    /// Clients can't set `parentHash` and `excessBlobGas`. They are set for a call in the block after the head.
    private var parentHash: Hash32?
    package private(set) var excessBlobGas: UInt64?

    package init() {}

    /// Creates the overrides that describe the child of `parent` with the timestamp `time`.
    package init(after parent: ChainHead, time: UInt64, config: ChainConfig) {
        (number, self.time, parentHash) = (parent.number + 1, time, parent.hash)
        let fork: Fork = config.fork(number: parent.number + 1, time: time)
        if fork >= .london { baseFee = GasRules.nextBaseFee(parent: parent.header, config: config) }
        if fork >= .cancun {
            excessBlobGas = BlobGas.nextExcess(parent: parent.header, time: time, config: config) ?? 0
        }
    }

    package init(_ json: JSON) throws(ArgumentError) {
        let object = try ObjectReader(json, "an object of block overrides")
        try object.allow([
            "number", "time", "gasLimit", "feeRecipient", "difficulty", "prevRandao", "baseFeePerGas", "blobBaseFee",
            "beaconRoot", "withdrawals",
        ])
        number = try object.optionalQuantity("number")
        time = try object.optionalQuantity("time")
        gasLimit = try object.optionalQuantity("gasLimit")
        feeRecipient = try object.optionalAddress("feeRecipient")
        difficulty = try object.optionalBig("difficulty")
        randomness = try object.optionalHash("prevRandao")
        baseFee = try object.optionalBig("baseFeePerGas")
        blobBaseFee = try object.optionalBig("blobBaseFee")
        beaconRoot = try object.optionalHash("beaconRoot")
        withdrawals = try object.optional("withdrawals") { (list) throws(ArgumentError) in
            try list.list { (entry) throws(ArgumentError) in try Withdrawal(entry) }
        }
    }

    /// Throws if the overrides set the difficulty of a block after the merge, which is always zero.
    package func checkDifficulty(ofBlock number: UInt64, isMerged: Bool) throws(RPCError) {
        guard difficulty != nil, isMerged else { return }
        throw .invalidParameters("block \(number): difficulty override is not allowed after the merge")
    }

    /// Applies the overrides to the context of a call outside `eth_simulateV1`.
    package func apply(to context: inout BlockContext) throws(RPCError) {
        for (name, isGiven) in [("beaconRoot", beaconRoot != nil), ("withdrawals", withdrawals != nil)] where isGiven {
            throw .invalidParameters("block override \"\(name)\" is not supported for this RPC method")
        }
        if let number { context.number = number }
        if let time { context.timestamp = time }
        if let gasLimit { context.gasLimit = gasLimit }
        if let feeRecipient { context.author = feeRecipient }
        if let difficulty { context.difficulty = difficulty }
        if let randomness { context.randomness = randomness }
        if let baseFee { context.baseFee = baseFee }
        if let parentHash { context.parentHash = parentHash }
        if let excessBlobGas { context.excessBlobGas = excessBlobGas }
    }
}

extension Withdrawal {
    /// Reads `WithdrawalV1`.
    package init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "a withdrawal")
        self.init(
            index: try fields.quantity("index"), validatorIndex: try fields.quantity("validatorIndex"),
            address: try fields.address("address"), amount: try fields.quantity("amount"))
    }
}
