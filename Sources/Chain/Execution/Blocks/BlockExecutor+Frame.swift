public import Chain
import Primitives

// What a block does before and after its transactions.
extension BlockExecutor {
    /// Begins a block: the fork about The DAO moves balances (EIP-779); later, contracts get the root of the parent beacon block
    /// (EIP-4788) and the hash of the parent (EIP-2935).
    ///
    /// - Throws: `unsupportedFork`; the errors of `callAsSystem`.
    public func begin(
        on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try DAOFork.apply(to: &state, in: context, config: config)
        let fork = config.fork(number: context.number, time: context.timestamp)
        // Blocks have access lists from then on, which say what was read, too (EIP-7928). Programs outside the node don't.
        // Nor does a wrapper: the results of its `execute` and `callAsSystem` omit the reads.
        guard fork < .amsterdam || self is EVMExecutor else { throw .unsupportedFork(fork) }
        state.record = fork < .amsterdam ? nil : BlockRecord(isDraft: config.isAmsterdamDraft(at: context.timestamp))
        defer { state.record?.beginTransactions() }
        guard config.hasSystemCalls else { return }
        // If a contract is missing or fails, the block is valid all the same.
        if fork >= .cancun {
            let root = context.parentBeaconBlockRoot ?? .zero
            _ = try call(SystemContracts.beaconRoots, root.bytes, on: &state, in: context, config: config)
        }
        if fork >= .prague {
            _ = try call(
                SystemContracts.blockHashes, context.parentHash.bytes, on: &state, in: context, config: config)
        }
    }

    /// Ends a block after its transactions: pays the withdrawals (EIP-4895) or the reward for the work, and collects the requests to the
    /// beacon chain (EIP-7685).
    ///
    /// - Parameter outcome: what the transactions have done. It gets the requests, the access list, and the gas that counts.
    /// - Throws: `systemContract`, with which the block is invalid; `balanceOverflow`; the errors of `callAsSystem`.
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

    /// Calls a contract, and makes its changes.
    ///
    /// - Returns: what it has returned; nil if it is missing or has failed, which changes nothing.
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
    /// Whether validators agree on each block, by QBFT or IBFT 2.
    var isBFT: Bool { section("qbft") != nil || section("ibft2") != nil }

    /// Whether blocks call contracts by themselves (EIP-4788, EIP-2935), and have requests (EIP-7685).
    ///
    /// A chain with Clique, IBFT 2 or QBFT has no beacon chain to serve. As in Besu (`MainnetProtocolSpecs`), its blocks do so only if
    /// the config names all three contracts for requests. Otherwise the header says that there are no requests.
    package var hasSystemCalls: Bool {
        guard clique != nil || isBFT else { return true }
        return depositContractAddress != nil && withdrawalRequestContractAddress != nil
            && consolidationRequestContractAddress != nil
    }
}

/// The events of the deposit contract, by which the beacon chain hears of new validators (EIP-6110).
private enum DepositLog {
    /// Keccak-256 of `DepositEvent(bytes,bytes,bytes,bytes,bytes)`.
    private static let topic = Hash32(hex: "649bbc62d0e31342afea4e5cd82d4049e7e1ee912fc0889aa790803be39038c5")
    private static let byteCount = 576
    /// Where the ABI puts public key, withdrawal credentials, amount, signature and index.
    private static let fields = [192..<240, 288..<320, 352..<360, 416..<512, 544..<552]

    /// The deposits of a block, 192 bytes each.
    ///
    /// - Throws: `systemContract` if an event has another size. As in go-ethereum, nothing else of it is checked.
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
