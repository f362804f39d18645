public import Consensus
import KeyValue
public import Primitives
public import Storage
import Sync

extension EthNode {
    /// The chain's inputs to stall diagnosis. The caller adds the peer data, and the validators, which must be read
    /// from disk.
    ///
    /// - Parameter unixTime: the time of day in seconds.
    public func standstillFacts(unixTime: UInt64) -> Standstill.Facts {
        var facts = Standstill.Facts()
        facts.headNumber = chain.head.number
        facts.headTimestamp = chain.head.timestamp
        facts.unixTime = unixTime
        facts.isSyncing = isSyncing
        facts.unknownFork = node.unknownFork
        facts.unknownBlock = downloads.headers.unknownBlock(now: node.now)
        facts.period = node.rules.period
        facts.sealer = configuration.consensus.producer
        facts.storeFailure = node.store.store.failure
        facts.stalledTransactions = TransactionActivity(transactions).stallWarning
        facts.stalledSync = sync.plan.status.warning
        return facts
    }
}

extension Standstill.Signers {
    /// Reads the producers of the block after `head` from disk. Don't call it on the node's home loop.
    ///
    /// - Returns: nil if the consensus doesn't know them, or the chain can't be read.
    public init?(after head: ChainHead, _ chain: ChainStore, rules: any ConsensusRules, sealer: Address?) {
        guard let producers = try? rules.producers(after: head, chain: chain) else { return nil }
        self.init(
            count: producers.all.count, includesSealer: sealer.map(producers.all.contains) ?? false,
            next: producers.next, needed: producers.needed)
    }
}
