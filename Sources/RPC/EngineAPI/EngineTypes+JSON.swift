import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC

extension PayloadStatus {
    var json: JSON {
        [
            "status": .string(status.rawValue), "latestValidHash": .optional(latestValid) { .data($0) },
            "validationError": .optional(error) { .string($0) },
        ]
    }
}

extension ForkchoiceState {
    init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "a forkchoice state")
        try self.init(
            head: fields.hash("headBlockHash"), safe: fields.hash("safeBlockHash"),
            finalized: fields.hash("finalizedBlockHash"))
    }
}

extension PayloadAttributes {
    init(_ json: JSON) throws(ArgumentError) {
        let fields = try ObjectReader(json, "payload attributes")
        try self.init(
            timestamp: fields.quantity("timestamp"), prevRandao: fields.hash("prevRandao"),
            feeRecipient: fields.address("suggestedFeeRecipient"))
        withdrawals = try fields.optional("withdrawals") { (value) throws(ArgumentError) in
            try value.list { (value) throws(ArgumentError) in try Withdrawal(value) }
        }
        parentBeaconBlockRoot = try fields.optionalHash("parentBeaconBlockRoot")
        slotNumber = try fields.optionalQuantity("slotNumber")
        targetGasLimit = try fields.optionalQuantity("targetGasLimit")
    }
}
