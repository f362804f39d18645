import StarlingBlocks
package import StarlingEngines
import StarlingGossip
import StarlingKeyValue
package import StarlingNodeCore
import StarlingNodeRecord
package import StarlingPrimitives
import StarlingSansIO
package import StarlingStorage
import StarlingSync

extension EthNode {
    /// The chain's inputs to stall diagnosis. The caller adds the peer data, and the validators, which must be read
    /// from disk.
    ///
    /// - Parameter unixTime: the current Unix time in seconds.
    package func standstillFacts(unixTime: UInt64) -> Standstill.Facts {
        Standstill.Facts(of: self, unixTime: unixTime)
    }
}

extension Standstill.Facts {
    fileprivate init(of host: EthNode, unixTime: UInt64) {
        self.init()
        headNumber = host.chain.head.number
        headTimestamp = host.chain.head.timestamp
        self.unixTime = unixTime
        isSyncing = host.isSyncing
        unknownFork = host.node.unknownFork
        likelyFork = unknownFork?.likelyFork(host.configuration.genesis.config, unixTime: unixTime)
        unexplainedForkID = host.node.forkWatch.unexplainedForkID
        unknownBlock = host.sync.downloads.unknownBlock(now: host.node.now)
        period = host.node.rules.blockInterval(after: host.chain.head, hasTransactions: true)
        let idle = host.node.rules.blockInterval(after: host.chain.head, hasTransactions: false)
        if idle != period {
            emptyBlockPeriod = idle
            transactionsSince = host.transactions.pool.includableSince.map {
                host.node.wall.unixTime(at: $0).unixSeconds
            }
        }
        sealer = host.configuration.consensus.producer
        storeFailure = host.node.store.store.failure
        stalledTransactions = TransactionActivity(host.transactions).stallWarning
        awaitedEvidence = host.signing.warning(head: headNumber)
        stalledSync = host.sync.plan.status.warning
    }

    /// Collects the facts of a node, except for `signers`, `onlyDiscovery` and `localCauses`.
    package init(_ node: NodeSnapshot, _ chain: ChainSnapshot, _ configuration: NodeConfiguration) {
        self = chain.stallFacts
        unixTime = node.unixTime.unixSeconds
        peerCount = node.status.peerCount
        // Without discovery, bootnodes count only if there are no static peers.
        let countsBootnodes = configuration.discoveryEnabled || configuration.staticPeers.isEmpty
        let configured = configuration.staticPeers.count + (countsBootnodes ? configuration.bootnodes.count : 0)
        givenNodes = max(configured, node.staticCount)
        usesDNS = configuration.peerSources != PeerSourceOptions()
        obstacles = node.obstacles
        obstacleRemedy = peerCount == 0 ? node.obstacleRemedy : nil
        // Only discovery announces the address. A node without it, such as a validator behind sentries, may be hidden on purpose.
        addresses = (configuration.discoveryEnabled ? node.contact.ip : nil, node.knownAddresses)
        credentialExpiry = node.credentialExpiry
    }

    /// How late a block may be: ten block periods, and at least a minute. Without a period, Ethereum's 12 s slot is
    /// used.
    var toleratedDelay: Duration { .seconds(max(60, 10 * min(period ?? 12, 1 << 26))) }

    /// The age above which the head is overdue; nil if no block is due. If the chain skips empty blocks, the delay counts from
    /// the end of the empty-block period, or from the arrival of a transaction.
    var maxHeadAge: Duration? {
        guard period != 0 else { return nil }
        guard let emptyBlockPeriod else { return toleratedDelay }
        let untilTransaction = transactionsSince.map { $0 - min($0, headTimestamp) }
        let idle = [emptyBlockPeriod == 0 ? nil : emptyBlockPeriod, untilTransaction].compactMap(\.self).min()
        return idle.map { .seconds(min($0, 1 << 32)) + toleratedDelay }
    }
}

extension Standstill.Signers {
    /// Reads the producers of the block after `head` from disk. Don't call it on the node's home loop.
    ///
    /// - Returns: nil if the consensus doesn't know them, or the chain can't be read.
    package init?(after head: ChainHead, _ chain: ChainStore, rules: any ConsensusRules, sealer: Address?) {
        guard let producers = try? rules.producers(after: head, chain: chain) else { return nil }
        self.init(
            count: producers.all.count, includesSealer: sealer.map(producers.all.contains) ?? false,
            next: producers.next, needed: producers.needed)
    }
}
