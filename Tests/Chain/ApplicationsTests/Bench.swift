import StarlingApplications
import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives

/// An application that does what a test says, whatever it is asked.
struct Scripted: Application {
    typealias Body = @Sendable (inout ApplicationState) throws -> Void

    var name = "test"
    var body: Body = { _ in }

    func check(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        try execute(payload, from: sender, on: &state)
    }

    func execute(_ payload: [UInt8], from sender: Address, on state: inout ApplicationState) throws(ApplicationError) {
        do { try body(&state) } catch { throw error as? ApplicationError ?? .unavailable("\(error)") }
    }

    /// One byte that says whether the key has a value, then the value.
    func query(_ request: [UInt8], on state: inout ApplicationState) throws(ApplicationError) -> [UInt8] {
        try state.value(for: request).map { [1] + $0 } ?? [0]
    }
}

/// The state of a chain with the application `test`, and transactions of one sender on it.
struct Bench {
    static let address = Address(application: "test") ?? .zero
    static let sender = DevAccounts.address(0)

    var genesis = Genesis.devnet()
    var state = WorldState()
    var context = BlockContext(number: 1, timestamp: 9, gasLimit: 30_000_000, baseFee: 7, author: DevAccounts.signer(0))

    init() throws {
        try genesis.addApplications(["test"])
        try state.apply(
            genesis.alloc.map { AccountChange($0.address, balance: $0.account.balance, code: $0.account.code) })
    }

    /// It pays 10 wei for a unit of gas, of which 3 are the tip.
    mutating func transaction(
        to recipient: Address = Bench.address, gas: UInt64 = 16_000_000, value: UInt256 = .zero, data: [UInt8] = []
    ) throws -> RecoveredTransaction {
        let transaction = DynamicFeeTransaction(
            chainID: genesis.config.chainID, nonce: try state.account(Self.sender)?.nonce ?? 0, maxPriorityFeePerGas: 3,
            maxFeePerGas: 100, gasLimit: gas, to: recipient, value: value, data: data)
        return RecoveredTransaction(transaction.signed(by: DevAccounts.key(0)), sender: Self.sender)
    }

    @discardableResult
    mutating func apply(_ given: RecoveredTransaction? = nil, _ body: @escaping Scripted.Body) throws -> Receipt {
        let transaction = try given ?? transaction()
        let executor = try ApplicationExecutor([Scripted(body: body)], genesis: genesis)
        return try executor.apply(transaction, on: &state, in: context, gasUsed: 0, config: genesis.config)
    }

    mutating func check(_ given: RecoveredTransaction? = nil, _ body: @escaping Scripted.Body) throws {
        let transaction = try given ?? transaction()
        let executor = try ApplicationExecutor([Scripted(body: body)], genesis: genesis)
        try executor.check(transaction, on: &state, in: context, config: genesis.config)
    }

    mutating func query(_ key: [UInt8], gas: UInt64 = 50_000_000) throws -> TransactionResult.Ending {
        try ApplicationExecutor([Scripted()], genesis: genesis).query("test", key, on: &state, in: context, gas: gas)
    }

    mutating func storageRoot() throws -> Hash32? {
        _ = try state.root()
        return try state.account(Self.address)?.storageRoot
    }
}
