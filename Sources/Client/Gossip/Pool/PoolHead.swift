package import StarlingBlocks
package import StarlingPrimitives

/// The chain data that the pool needs: the rules and prices of the next block.
package struct PoolHead: Hashable, Sendable {
    /// The rules of the next block.
    package var fork: Fork
    /// The chain id (EIP-155).
    package var chainID: UInt64
    /// The next block's base fee, in wei; nil before London, unless the chain's is always 0.
    package var baseFee: UInt256?
    /// The price of a unit of blob gas in the next block, in wei; nil before Cancun.
    package var blobBaseFee: UInt256?
    /// The gas limit of the head.
    package var gasLimit: UInt64
    /// The chain's `ChainConfig.initCodeSizeLimit`.
    package private(set) var initCodeSizeLimit: Int?

    package init(fork: Fork, chainID: UInt64, baseFee: UInt256?, blobBaseFee: UInt256? = nil, gasLimit: UInt64) {
        self.fork = fork
        self.chainID = chainID
        self.baseFee = baseFee
        self.blobBaseFee = blobBaseFee
        self.gasLimit = gasLimit
    }

    /// Derives the rules and prices from the head of a chain.
    ///
    /// - Parameter nextTime: when the next block is expected, in seconds since the Unix epoch.
    package init(after head: Header, config: ChainConfig, nextTime: UInt64) {
        let (next, overflow) = head.number.addingReportingOverflow(1)
        let number = overflow ? .max : next
        let time = max(nextTime, head.timestamp)
        let fork = config.fork(number: number, time: time)
        self.init(
            fork: fork, chainID: config.chainID,
            baseFee: fork >= .london || config.zeroBaseFee ? GasRules.nextBaseFee(parent: head, config: config) : nil,
            blobBaseFee: BlobGas.nextPrice(parent: head, time: time, config: config), gasLimit: head.gasLimit)
        initCodeSizeLimit = config.initCodeSizeLimit
    }

    /// Creates the rules for a node that lacks the chain's newest blocks: those of the fork that is scheduled for
    /// `time`. The prices and the gas limit are unknown.
    ///
    /// - Parameter time: seconds since the Unix epoch.
    package init(withoutHeadAt time: UInt64, config: ChainConfig) {
        // Forks by time come after all forks by number.
        self.init(
            fork: config.fork(number: .max, time: time), chainID: config.chainID, baseFee: nil, gasLimit: .max)
        initCodeSizeLimit = config.initCodeSizeLimit
    }

    /// Checks that a block of this fork can use the proofs of a blob sidecar: Osaka requires cell proofs (EIP-7594).
    /// Cell proofs are accepted before Osaka too, because go-ethereum uses them on all chains.
    package func check(_ sidecar: BlobSidecar?) throws(PoolError) {
        if sidecar?.version == 0, fork >= .osaka { throw .invalid(.invalidSidecar) }
    }

    /// Returns why a payload for a consensus client can't use a sidecar that the pool accepts.
    func obstacle(for sidecar: BlobSidecar?) -> Obstacle? {
        sidecar?.version == 1 && fork < .osaka ? .cellProofsBeforeOsaka : nil
    }

    /// Checks a transaction that was valid at another fork against the rules of this one.
    func checkRules(_ pooled: PooledTransaction, sender: Address) throws(PoolError) {
        try check(pooled.sidecar)
        do {
            try pooled.transaction.check(
                at: fork, chainID: chainID, sender: sender, initCodeSizeLimit: initCodeSizeLimit)
        } catch {
            throw .invalid(error)
        }
    }
}
