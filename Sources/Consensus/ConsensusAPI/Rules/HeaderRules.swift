public import StarlingBlocks
public import StarlingSansIO
public import StarlingStorage

/// The header rules that all Ethereum chains share (Yellow Paper, section 4.4.4). The node checks the parent link, gas
/// and fork-specific fields before it calls `ConsensusRules.verify`.
public enum HeaderRules {
    /// Checks the number and the parent hash.
    ///
    /// - Throws: `brokenRule(.parent)`.
    public static func checkLink(_ header: Header, parent: ChainHead) throws(ConsensusError) {
        guard header.parentHash == parent.hash, parent.number < .max, header.number == parent.number + 1 else {
            throw .brokenRule(.parent)
        }
    }

    /// Checks the timestamp against the parent's and the clock. Call it last: a block that is only too early is kept
    /// until its timestamp.
    ///
    /// - Parameters:
    ///   - period: the minimum time between blocks in seconds.
    ///   - now: the wall-clock time. The timestamp may be up to a second ahead of it.
    /// - Throws: `brokenRule(.timestamp)` or `futureBlock`.
    public static func checkTime(
        _ header: Header, parent: ChainHead, period: UInt64, now: Instant
    ) throws(ConsensusError) {
        let (earliest, overflow) = parent.timestamp.addingReportingOverflow(period)
        guard !overflow, header.timestamp >= earliest else { throw .brokenRule(.timestamp) }
        let due = Instant(unixSeconds: header.timestamp)
        guard due <= now + .seconds(1) else { throw .futureBlock(until: due) }
    }

    /// Checks the gas limit, the gas used, the base fee and the blob gas.
    ///
    /// - Throws: `brokenRule` with `.gasUsed`, `.baseFee`, `.gasLimit` or `.blobGas`.
    public static func checkGas(_ header: Header, parent: Header, config: ChainConfig) throws(ConsensusError) {
        do {
            try GasRules.check(header, parent: parent, config: config)
        } catch .gasUsedAboveLimit {
            throw .brokenRule(.gasUsed)
        } catch .wrongBaseFee {
            throw .brokenRule(.baseFee)
        } catch {
            throw .brokenRule(.gasLimit)
        }
        try checkBlobGas(header, parent: parent, config: config)
    }

    /// Checks the blob gas (EIP-4844), if the genesis file has the fork's blob parameters.
    private static func checkBlobGas(
        _ header: Header, parent: Header, config: ChainConfig
    ) throws(ConsensusError) {
        guard let excess = header.excessBlobGas, let used = header.blobGasUsed,
            let parameters = BlobGas.parameters(at: header.timestamp, config: config)
        else { return }
        guard used % GasRules.gasPerBlob == 0, used / GasRules.gasPerBlob <= parameters.max,
            excess == BlobGas.nextExcess(parent: parent, time: header.timestamp, config: config)
        else { throw .brokenRule(.blobGas) }
    }

    /// Checks that the header has exactly the optional fields of its fork (EIP-4895, EIP-4844, EIP-4788, EIP-7685,
    /// EIP-7928, EIP-7843).
    ///
    /// - Throws: `brokenRule(.forkFields)`.
    public static func checkForkFields(_ header: Header, config: ChainConfig) throws(ConsensusError) {
        let fork = config.fork(number: header.number, time: header.timestamp)
        let isValid =
            (header.withdrawalsRoot != nil) == (fork >= .shanghai)
            && (header.blobGasUsed != nil) == (fork >= .cancun)
            && (header.excessBlobGas != nil) == (fork >= .cancun)
            && (header.parentBeaconBlockRoot != nil) == (fork >= .cancun)
            && (header.requestsHash != nil) == (fork >= .prague)
            && (header.blockAccessListHash != nil) == (fork >= .amsterdam)
            && (header.slotNumber != nil) == (fork >= .amsterdam)
        guard isValid else { throw .brokenRule(.forkFields) }
    }

    /// Checks that the block has no withdrawals (EIP-4895). Without a beacon chain, its author could mint ether with
    /// them. Besu has the same check (`NotApplicableWithdrawals`).
    ///
    /// - Throws: `brokenRule(.noWithdrawals)`.
    public static func checkNoWithdrawals(_ header: Header) throws(ConsensusError) {
        guard header.withdrawalsRoot ?? .emptyTrieRoot == .emptyTrieRoot else { throw .brokenRule(.noWithdrawals) }
    }
}
