import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import StarlingStorage
import Testing

/// Says of every transaction what a test wants.
private struct Scripted: ContractExecutor {
    let result: @Sendable (RecoveredTransaction) throws(ExecutionError) -> TransactionResult

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult { try result(transaction) }
}

@Suite("What an executor of contracts says becomes state and receipts")
struct ContractExecutorTests {
    private static let contract = Address([UInt8](repeating: 0xc0, count: 20)) ?? .zero
    private static let slot = Hash32([UInt8](repeating: 7, count: 32)) ?? .zero

    private func apply(
        _ net: inout Devnet, nonce: UInt64 = 0, _ result: TransactionResult
    ) throws(ExecutionError) -> Receipt {
        try Scripted { (_) throws(ExecutionError) in result }.apply(
            RecoveredTransaction(recovering: Devnet.transfer(to: Self.contract, nonce: nonce, gasLimit: 100_000)),
            on: &net.state, in: net.context, gasUsed: 5, config: net.config)
    }

    @Test("balances, nonces, code and slots are written, and accounts removed with their storage")
    func changes() throws {
        var net = try Devnet()
        let sender = Devnet.addresses[0]
        let log = Log(address: Self.contract, topics: [Self.slot], data: [1])
        let created = AccountChange(Self.contract, balance: 0, nonce: 1, code: [0xfe], slots: [Self.slot: 9])
        let receipt = try apply(
            &net,
            TransactionResult(
                .returned([1, 2]), gasUsed: 50_000, logs: [log],
                changes: [AccountChange(sender, balance: 3, nonce: 1), created]))
        #expect(receipt == Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 50_005, logs: [log]))
        #expect(try net.state.account(sender) == Account(nonce: 1, balance: 3))
        #expect(try net.state.code(of: Self.contract) == [0xfe] && net.state.slot(Self.slot, of: Self.contract) == 9)

        try net.state.setAccount(Account(nonce: 1, balance: Devnet.ether), at: sender)
        let root = try net.state.root()
        let failed = try apply(&net, nonce: 1, TransactionResult(.reverted([]), gasUsed: 30_000))
        #expect(failed.status == .failed && failed.logs.isEmpty)
        #expect(try net.state.root() == root)
        _ = try apply(&net, nonce: 1, TransactionResult(.returned([]), gasUsed: 30_000, removed: [Self.contract]))
        #expect(try net.state.account(Self.contract) == nil && net.state.slot(Self.slot, of: Self.contract) == 0)
    }

    @Test("what a transaction may not do is refused before the executor is asked")
    func checks() throws {
        var net = try Devnet()
        let silent = Scripted { (_) throws(ExecutionError) in throw .executorFailed("it was asked") }
        let creation = try RecoveredTransaction(recovering: Devnet.transfer(to: nil, nonce: 1, gasLimit: 100_000))
        try silent.check(creation, on: &net.state, in: net.context, config: net.config)
        #expect(throws: ExecutionError.nonceTooHigh(expected: 0, found: 1)) {
            try silent.apply(creation, on: &net.state, in: net.context, gasUsed: 0, config: net.config)
        }
        let poor = try RecoveredTransaction(recovering: Devnet.transfer(value: .max))
        #expect(throws: ExecutionError.insufficientFunds(required: .max, balance: Devnet.ether)) {
            try silent.check(poor, on: &net.state, in: net.context, config: net.config)
        }
    }

    @Test("more gas than the transaction has is the executor's mistake")
    func gas() throws {
        var net = try Devnet()
        #expect(throws: ExecutionError.self) {
            try apply(&net, TransactionResult(.returned([]), gasUsed: 100_001))
        }
    }
}
