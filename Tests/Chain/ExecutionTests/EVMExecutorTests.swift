import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import Testing

@Suite("Transactions on the EVM")
struct EVMExecutorTests {
    private static let contract = Address(filledWith: 0xcc)
    /// Stores 2 in slot 0.
    private static let storing: [UInt8] = [0x60, 1, 0x60, 1, 0x01, 0x60, 0, 0x55, 0x00]
    /// Stores 0 in slot 0.
    private static let clearing: [UInt8] = [0x60, 0, 0x60, 0, 0x55, 0x00]
    private static let invalid: [UInt8] = [0xfe]

    private static func apply(_ transaction: Transaction, on net: inout Devnet) throws -> Receipt {
        try EVMExecutor().apply(
            RecoveredTransaction(recovering: transaction), on: &net.state, in: net.context, gasUsed: 0,
            config: net.config)
    }

    /// 21,000 for the transaction, 12 for the four simple instructions; the rest is what the forks have made of SSTORE.
    @Test(
        "a store costs what the fork says",
        arguments: [(Fork.byzantium, 41_012 as UInt64), (.istanbul, 41_012), (.berlin, 43_112), (.osaka, 43_112)])
    func store(fork: Fork, gas: UInt64) throws {
        var net = try Devnet(at: fork, baseFee: fork >= .london ? Devnet.gwei : nil)
        try net.state.setCode(Self.storing, of: Self.contract)
        let receipt = try Self.apply(Devnet.legacy(to: Self.contract, value: 0, gasLimit: 100_000), on: &net)
        #expect(receipt.status == .succeeded && receipt.cumulativeGasUsed == gas)
        #expect(try net.state.slot(.zero, of: Self.contract) == 2)
        #expect(try net.balance(Devnet.addresses[0]) == Devnet.ether &- Devnet.gwei &* 5 &* UInt256(gas))
    }

    /// EIP-3529: 4,800 come back, and at most a fifth of what was used; before, 15,000, and at most half.
    @Test("what is cleared comes back in part", arguments: [(Fork.berlin, 13_003 as UInt64), (.london, 21_206)])
    func refund(fork: Fork, gas: UInt64) throws {
        var net = try Devnet(at: fork, baseFee: fork >= .london ? Devnet.gwei : nil)
        try net.state.setCode(Self.clearing, of: Self.contract)
        try net.state.setSlot(.zero, of: Self.contract, to: 1)
        try net.states.commit(&net.state)
        net.state = try net.states.state()
        let receipt = try Self.apply(Devnet.legacy(to: Self.contract, value: 0, gasLimit: 100_000), on: &net)
        #expect(receipt.cumulativeGasUsed == gas)
        #expect(try net.state.slot(.zero, of: Self.contract) == 0)
    }

    @Test("a contract that fails keeps nothing but the fee")
    func halt() throws {
        var net = try Devnet(at: .osaka)
        try net.state.setCode(Self.invalid, of: Self.contract)
        let receipt = try Self.apply(Devnet.transfer(to: Self.contract, gasLimit: 50_000), on: &net)
        #expect(receipt.status == .failed && receipt.cumulativeGasUsed == 50_000)
        #expect(try net.balance(Self.contract) == 0)
        #expect(try net.balance(Devnet.addresses[0]) == Devnet.ether &- Devnet.gwei &* 2 &* 50_000)
        #expect(try net.state.account(Devnet.addresses[0])?.nonce == 1)
    }

    @Test(
        "without proof of stake contracts read the mix hash in place of a randomness, from Shanghai on",
        arguments: [
            (Fork.london, "qbft", 1 as UInt256), (.osaka, "qbft", UInt256(bigEndian: .bftMixHash)), (.osaka, "", 0),
        ])
    func randomness(fork: Fork, consensus: String, word: UInt256) throws {
        var net = try Devnet(at: fork)
        net.config.sections[consensus] = [:]
        net.context.difficulty = 1
        // PREVRANDAO, or DIFFICULTY, goes to slot 0.
        try net.state.setCode([0x44, 0x60, 0, 0x55, 0x00], of: Self.contract)
        _ = try Self.apply(Devnet.legacy(to: Self.contract, value: 0, gasLimit: 100_000), on: &net)
        #expect(try net.state.slot(.zero, of: Self.contract) == word)
    }

    @Test("before Byzantium a receipt has the state's root")
    func rootInReceipt() throws {
        var net = try Devnet(at: .spuriousDragon, baseFee: nil)
        let receipt = try Self.apply(Devnet.legacy(), on: &net)
        #expect(try receipt.status == .root(net.state.root()))
    }

    /// Yellow Paper, section 11.3: the ommer's author gets 8 - 2 eighths, the block's one 32nd more.
    @Test(
        "the authors of a block and its ommers are paid",
        arguments: [(Fork.frontier, 5 as UInt64), (.byzantium, 3), (.constantinople, 2)])
    func rewards(fork: Fork, ether: UInt64) throws {
        var net = try Devnet(at: fork, baseFee: nil)
        (net.context.number, net.context.difficulty) = (9, 131_072)
        net.context.ommers = [Ommer(author: Devnet.stranger, number: 7)]
        _ = try EVMExecutor().execute([], on: &net.state, in: net.context, config: net.config)
        let reward = Devnet.ether &* UInt256(ether)
        #expect(try net.balance(Devnet.stranger) == (reward &* 6).dividedBy(8)?.quotient)
        #expect(try net.balance(Devnet.author) == (reward &* 33).dividedBy(32)?.quotient)
    }

    @Test("the first block of its fork takes the ether of The DAO (EIP-779)", arguments: [true, false])
    func daoFork(isFollowed: Bool) throws {
        let dao = try #require(Address(hex: "bb9bc244d798123fde783fcc1c72d3bb8c189413"))
        let refund = try #require(Address(hex: "bf4ed7b27f1d666546e30d74d50d173d20bca754"))
        var net = try Devnet(at: .homestead, baseFee: nil)
        (net.config.daoForkBlock, net.config.daoForkSupport) = (1, isFollowed)
        try net.state.setAccount(Account(balance: 5), at: dao)
        _ = try EVMExecutor().execute([], on: &net.state, in: net.context, config: net.config)
        #expect(try net.balance(dao) == (isFollowed ? 0 : 5))
        #expect(try net.balance(refund) == (isFollowed ? 5 : nil))
    }

    @Test("an account runs the code that it has authorized")
    func delegation() throws {
        var net = try Devnet(at: .prague)
        try net.state.setCode(Self.storing, of: Self.contract)
        let authorization = Authorization(chainID: 7, address: Self.contract, nonce: 0, signedBy: Devnet.keys[1])
        let transaction = SetCodeTransaction(
            chainID: 7, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: Devnet.gwei &* 2, gasLimit: 200_000,
            to: Devnet.addresses[1], authorizations: [authorization, authorization]
        ).signed(by: Devnet.keys[0])
        let receipt = try Self.apply(transaction, on: &net)
        // 2 * 25,000 for the authorizations, of which one is void, and 12,500 come back for the account that was there.
        #expect(receipt.status == .succeeded && receipt.cumulativeGasUsed == 21_000 + 50_000 + 22_112 - 12_500)
        #expect(try net.state.slot(.zero, of: Devnet.addresses[1]) == 2)
        #expect(try net.state.code(of: Devnet.addresses[1]) == [0xef, 1, 0] + Self.contract.bytes)
        #expect(try net.state.account(Devnet.addresses[1])?.nonce == 1)
    }
}
