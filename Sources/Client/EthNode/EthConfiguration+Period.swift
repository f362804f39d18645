import StarlingBlocks
import StarlingEngines
import StarlingStorage

extension EthConfiguration {
    /// The block period in seconds that applies after a block; nil if the consensus has none.
    func period(after head: ChainHead) -> UInt64? {
        genesis.config.period(after: head.number, time: head.timestamp, initial: rules.period)
    }
}
