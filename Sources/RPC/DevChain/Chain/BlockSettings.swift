import StarlingBlocks
import StarlingEthNode
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

/// The user's settings for the next blocks of a development chain. Snapshots include them.
struct BlockSettings: Sendable {
    var clock: DevelopmentClock
    /// The account that receives the fees.
    var coinbase: Address
    /// The gas limit applies to all later blocks, and the base fee only to the next one.
    var limits: ChosenLimits = ChosenLimits()
    /// The `PREVRANDAO` of the next block.
    var randomness: Hash32?
    /// The minimum gas price in wei. It can only be set before London.
    var minGasPrice: UInt256 = .zero

    init(after head: ChainHead, coinbase: Address, startsAtHead: Bool, now: Int64) {
        clock =
            startsAtHead
            ? DevelopmentClock(at: head.timestamp, now: now) : DevelopmentClock(after: head.timestamp, now: now)
        self.coinbase = coinbase
    }

    /// The next block, without transactions.
    func plan(after head: ChainHead, now: Int64) -> MiningPlan {
        // `PREVRANDAO` defaults to the parent's hash, so runs with the same blocks get the same random values.
        MiningPlan(
            timestamp: clock.timestamp(after: head.timestamp, now: now), coinbase: coinbase,
            randomness: randomness ?? head.hash, limits: limits)
    }

    /// The header fields of the next block, for calls that execute in it.
    func fields(after head: ChainHead, config: ChainConfig, now: Int64) -> BlockOverrides {
        let plan: MiningPlan = plan(after: head, now: now)
        var block: BlockOverrides = BlockOverrides(after: head, time: plan.timestamp, config: config)
        (block.feeRecipient, block.randomness) = (plan.coinbase, plan.randomness)
        block.gasLimit = limits.gasLimit(after: head.header)
        block.baseFee = limits.baseFee(after: head.header, config: config)
        return block
    }

    /// Clears the settings that applied only to the block that was just mined.
    mutating func mined(_ block: ChainHead, now: Int64) {
        clock.passed(block.timestamp, now: now)
        (limits.baseFee, randomness) = (nil, nil)
    }

    /// Throws if a transaction's fee caps are too low.
    ///
    /// - Parameter next: the block that must include the transaction; nil if it may wait for a lower base fee. With
    ///   automine it can't wait, because fees only fall when blocks are mined.
    func checkFees(of transaction: Transaction, in next: BlockOverrides?, config: ChainConfig) throws(RPCError) {
        let price: UInt256 = transaction.maxFeePerGas
        guard price >= minGasPrice else {
            throw .failed("transaction underpriced: gas price \(price), minimum needed \(minGasPrice)")
        }
        if let baseFee = next?.baseFee, price < baseFee {
            throw .failed("max fee per gas less than block base fee: maxFeePerGas: \(price), baseFee: \(baseFee)")
        }
        guard let offer = transaction.maxFeePerBlobGas, let excess = next?.excessBlobGas, let time = next?.time,
            let blobFee = BlobGas.price(excess: excess, at: time, config: config), offer < blobFee
        else { return }
        throw .failed(
            "max fee per blob gas less than block blob gas fee: blobGasFeeCap: \(offer), blobBaseFee: \(blobFee)")
    }
}
