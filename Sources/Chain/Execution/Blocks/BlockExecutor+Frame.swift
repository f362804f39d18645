public import StarlingBlocks
import StarlingPrimitives

// Block processing before and after the transactions.
extension BlockExecutor {
    /// Applies the changes that precede a block's transactions: the DAO fork (EIP-779), and the system calls that store
    /// the parent beacon block root (EIP-4788) and the parent hash (EIP-2935).
    ///
    /// - Throws: `unsupportedFork`; `executorFailed` if Starling lacks the fork's rules; the errors of `callAsSystem`.
    public func begin(
        on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        if let reason = config.missingRules(at: context.timestamp) { throw .executorFailed(reason) }
        state.enter(context)
        try DAOFork.apply(to: &state, in: context, config: config)
        let fork = config.fork(number: context.number, time: context.timestamp)
        // From Amsterdam on, the block access list includes reads (EIP-7928). External executors don't report those,
        // and neither do wrappers: the results of `execute` and `callAsSystem` omit them.
        guard fork < .amsterdam || self is EVMExecutor else { throw .unsupportedFork(fork) }
        state.record = fork < .amsterdam ? nil : BlockRecord(isDraft: config.isAmsterdamDraft(at: context.timestamp))
        defer { state.record?.beginTransactions() }
        guard config.hasSystemCalls else { return }
        // The block is valid even if one of these contracts is missing or fails.
        if fork >= .cancun {
            let root = context.parentBeaconBlockRoot ?? .zero
            _ = try call(SystemContracts.beaconRoots, root.bytes, on: &state, in: context, config: config)
        }
        if fork >= .prague {
            _ = try call(
                SystemContracts.blockHashes, context.parentHash.bytes, on: &state, in: context, config: config)
        }
    }

    /// Applies the changes that follow a block's transactions: credits withdrawals (EIP-4895) or proof-of-work rewards,
    /// and collects the execution requests (EIP-7685).
    ///
    /// - Parameter outcome: the outcome of the transactions. This sets its requests and, from Amsterdam on, its access
    ///   list and final `gasUsed`.
    /// - Throws: `systemContract`, which makes the block invalid; `balanceOverflow`; the errors of `callAsSystem`.
    public func end(
        _ outcome: inout ExecutionOutcome, withdrawals: [Withdrawal], on state: inout WorldState,
        in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        for withdrawal in withdrawals {
            // 64 bits of gwei always fit in 256 bits of wei.
            let wei = UInt256(withdrawal.amount) &* UInt256(1_000_000_000)
            try state.add(wei, to: withdrawal.address)
            let balance = try state.account(withdrawal.address)?.balance ?? .zero
            state.record?.add(withdrawal.address, paid: wei, balance: balance)
        }
        try state.payRewards(in: context, config: config)
        state.finishTransaction(removingEmpty: config.removesEmptyAccounts(in: context))
        let fork = config.fork(number: context.number, time: context.timestamp)
        guard fork >= .prague else { return }
        outcome.requests =
            config.hasSystemCalls ? try requests(after: outcome, on: &state, in: context, at: fork, config) : []
        guard let record = state.record else { return }
        outcome.gasUsed = record.gasUsed
        outcome.accessList = record.encoded
        outcome.isAccessListTooLarge = record.isTooLarge(for: context.gasLimit)
        state.record = nil
    }

    private func requests(
        after outcome: ExecutionOutcome, on state: inout WorldState, in context: BlockContext, at fork: Fork,
        _ config: ChainConfig
    ) throws(ExecutionError) -> [[UInt8]] {
        var requests: [[UInt8]] = []
        let deposits = try DepositLog.deposits(in: outcome.receipts, of: config.depositContractAddress)
        if !deposits.isEmpty { requests.append([0] + deposits) }
        var contracts = [
            config.withdrawalRequestContractAddress ?? SystemContracts.withdrawals,
            config.consolidationRequestContractAddress ?? SystemContracts.consolidations,
        ]
        if fork >= .amsterdam { contracts += [SystemContracts.builderDeposits, SystemContracts.builderExits] }
        for (type, contract) in zip(UInt8(1)..., contracts) {
            guard let output = try call(contract, [], on: &state, in: context, config: config) else {
                throw .systemContract(contract)
            }
            if !output.isEmpty { requests.append([type] + output) }
        }
        return requests
    }

    /// Performs a system call and applies its changes.
    ///
    /// - Returns: the contract's output; nil, with the state unchanged, if the contract is missing or fails.
    private func call(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> [UInt8]? {
        guard try state.account(contract)?.hasCode ?? false else {
            state.record?.add(read: contract)
            return nil
        }
        // Not `underlyingEVM`, which would bypass a wrapper's `callAsSystem`.
        if let machine = self as? EVMExecutor {
            return try machine.applySystemCall(contract, input, on: &state, in: context, config: config)
        }
        let result = try callAsSystem(contract, input, on: &state, in: context, config: config)
        guard case .returned(let output) = result.ending else { return nil }
        try state.apply(result)
        return output
    }
}

extension ChainConfig {
    /// Whether the chain uses QBFT or IBFT 2.
    var isBFT: Bool { section("qbft") != nil || section("ibft2") != nil }

    /// Whether blocks make system calls (EIP-4788, EIP-2935) and have execution requests (EIP-7685).
    ///
    /// Clique, IBFT 2 and QBFT chains have no beacon chain. As in Besu (`MainnetProtocolSpecs`), they make system calls
    /// only if the config names all three request contracts. Otherwise the header commits to an empty list of requests.
    package var hasSystemCalls: Bool {
        guard clique != nil || isBFT else { return true }
        return depositContractAddress != nil && withdrawalRequestContractAddress != nil
            && consolidationRequestContractAddress != nil
    }
}

/// Parses the deposit contract's logs into deposit requests (EIP-6110).
private enum DepositLog {
    /// Keccak-256 of `DepositEvent(bytes,bytes,bytes,bytes,bytes)`.
    private static let topic = Hash32(hex: "649bbc62d0e31342afea4e5cd82d4049e7e1ee912fc0889aa790803be39038c5")
    private static let byteCount = 576
    /// The byte ranges of public key, withdrawal credentials, amount, signature and index in the log's data.
    private static let fields = [192..<240, 288..<320, 352..<360, 416..<512, 544..<552]

    /// The deposits of a block, 192 bytes each.
    ///
    /// - Throws: `systemContract` if a log's data has the wrong size. As in go-ethereum, its layout isn't checked
    ///   otherwise.
    static func deposits(in receipts: [Receipt], of contract: Address?) throws(ExecutionError) -> [UInt8] {
        guard let contract else { return [] }
        var deposits: [UInt8] = []
        for log in receipts.lazy.flatMap(\.logs) where log.address == contract && log.topics.first == topic {
            guard log.data.count == byteCount else { throw .systemContract(contract) }
            for field in fields { deposits += log.data[field] }
        }
        return deposits
    }
}
