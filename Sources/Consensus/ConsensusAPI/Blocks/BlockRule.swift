/// A rule about a block's body or its execution. The raw value is a sentence that is true for valid blocks.
public enum BlockRule: String, Hashable, Sendable, CaseIterable {
    case transactionsRoot = "the transactions have the header's root"
    case ommersHash = "the ommers have the header's hash"
    case withdrawalsRoot = "the withdrawals have the header's root"
    case gasUsed = "the transactions use the header's gas"
    case blobGasUsed = "the transactions use the header's blob gas"
    case logsBloom = "the logs have the header's bloom"
    case receiptsRoot = "the receipts have the header's root"
    case requestsHash = "the requests to the beacon chain have the header's hash"
    case stateRoot = "the state after the block has the header's root"
}
