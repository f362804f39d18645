import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import Testing

@Suite("What a transaction on the EVM pays, and to whom")
struct GasRuleTests {
    private static let contract = Address(filledWith: 0xcc)

    /// The gas of a call of `code`.
    private func gas(of code: [UInt8], data: [UInt8] = [], on net: inout Devnet) throws -> UInt64 {
        try net.state.setCode(code, of: Self.contract)
        return try gas(of: Devnet.transfer(to: Self.contract, gasLimit: 100_000, data: data), on: &net)
    }

    private func gas(of transaction: Transaction, on net: inout Devnet) throws -> UInt64 {
        try EVMExecutor().apply(
            RecoveredTransaction(recovering: transaction), on: &net.state, in: net.context, gasUsed: 0,
            config: net.config
        ).cumulativeGasUsed
    }

    /// A slot is set and cleared again: 43,212 gas, and a claim to 19,900.
    @Test("at most a fifth comes back (EIP-3529)")
    func refundLimit() throws {
        var net = try Devnet(at: .london)
        #expect(try gas(of: [0x60, 1, 0x60, 0, 0x55, 0x60, 0, 0x60, 0, 0x55], on: &net) == 34_570)
    }

    @Test(
        "from Prague on a byte of data costs at least 40 (EIP-7623)",
        arguments: [(Fork.cancun, 22_600 as UInt64), (.prague, 25_000)])
    func floor(fork: Fork, expected: UInt64) throws {
        var net = try Devnet(at: fork)
        #expect(try gas(of: [0x00], data: [UInt8](repeating: 1, count: 100), on: &net) == expected)
    }

    /// COINBASE, BALANCE.
    @Test(
        "from Shanghai on the author is warm (EIP-3651)",
        arguments: [(Fork.london, 23_602 as UInt64), (.shanghai, 21_102)])
    func warmAuthor(fork: Fork, expected: UInt64) throws {
        var net = try Devnet(at: fork)
        #expect(try gas(of: [0x41, 0x31], on: &net) == expected)
    }

    @Test("the author gets the tip, but not the base fee (EIP-1559)")
    func tip() throws {
        var net = try Devnet(at: .london)
        #expect(try gas(of: [0x5b], on: &net) == 21_001)
        #expect(try net.balance(Devnet.author) == Devnet.gwei &* 21_001)
    }

    @Test("an authorization for another chain is paid, and void (EIP-7702)")
    func foreignAuthorization() throws {
        var net = try Devnet(at: .prague)
        let authorization = Authorization(chainID: 8, address: Self.contract, nonce: 0, signedBy: Devnet.keys[1])
        let transaction = SetCodeTransaction(
            chainID: 7, nonce: 0, maxPriorityFeePerGas: 1, maxFeePerGas: Devnet.gwei &* 2, gasLimit: 200_000,
            to: Devnet.addresses[1], authorizations: [authorization]
        ).signed(by: Devnet.keys[0])
        #expect(try gas(of: transaction, on: &net) == 46_000)
        #expect(try net.state.code(of: Devnet.addresses[1]) == [])
    }
}
