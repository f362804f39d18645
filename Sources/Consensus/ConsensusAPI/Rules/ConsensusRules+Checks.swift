package import StarlingBlocks
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

// The node passes headers to the rules only through these methods, so rules can assume that the basic checks have
// passed.
extension ConsensusRules {
    /// Runs the checks common to all chains, then `verify`.
    @discardableResult
    package func checkAndVerify(
        _ header: Header, parent: ChainHead, chain: ChainStore, config: ChainConfig, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        try HeaderRules.checkPossible(header, parent: parent, config: config)
        return try verify(header, parent: parent, chain: chain, now: now)
    }

    /// Applies `strippingUnsignedBytes` to a block's header.
    package func stripped(_ block: Block) -> Block {
        let header = strippingUnsignedBytes(from: block.header)
        return header == block.header ? block : Block(header: header, body: block.body)
    }

    /// Calls `plausibleAuthor` if the header's number, timestamp and gas are in range; otherwise returns nil.
    package func checkedAuthor(ofOrphan header: Header, head: ChainHead, chain: ChainStore) -> Address? {
        guard (1...HeaderRules.maxNumber).contains(header.number), header.timestamp <= HeaderRules.maxNumber,
            header.gasUsed <= header.gasLimit, (GasRules.minGasLimit...GasRules.maxGasLimit).contains(header.gasLimit)
        else { return nil }
        return plausibleAuthor(of: header, head: head, chain: chain)
    }
}

extension HeaderRules {
    /// The largest number and timestamp passed to rules. Their sums, and timestamps in milliseconds, fit in 63 bits.
    fileprivate static let maxNumber: UInt64 = 1 << 48

    /// Runs the checks common to all chains: parent link, timestamp order, gas, and fork-specific fields.
    package static func checkPossible(
        _ header: Header, parent: ChainHead, config: ChainConfig
    ) throws(ConsensusError) {
        try checkLink(header, parent: parent)
        guard header.timestamp >= parent.timestamp else { throw .brokenRule(.timestamp) }
        // Ethereum itself allows all 64 bits, and its tests use them.
        guard header.timestamp <= maxNumber || config.usesEthash else { throw .brokenRule(.timestampRange) }
        if let why = config.missingRules(at: header.timestamp) { throw .missingRules(why) }
        guard header.gasLimit <= GasRules.maxGasLimit else { throw .brokenRule(.gasLimitRange) }
        try checkGas(header, parent: parent.header, config: config)
        try checkForkFields(header, config: config)
    }
}

extension HeaderRule {
    /// Checked by the node for every consensus that a genesis names.
    public static let timestampRange = HeaderRule("the timestamp must not exceed 2^48")
}
