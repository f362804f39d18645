import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import StarlingRLP
import Testing

/// Rules that the go-ethereum of `KnownBlockTests` predates, or that its block doesn't reach. The expected values follow
/// from the EIPs.
@Suite("Amsterdam's rules, and those of its draft")
struct AmsterdamTests {
    private static let slotGas: UInt64 = 64 * 1_530
    /// Stores the size of its input in slot 0.
    private static let store = Address(filledWith: 0xc1)
    private static let outer = Address(filledWith: 0xc2)
    private static let inner = Address(filledWith: 0xc3)

    private static func net(isDraft: Bool = false, _ codes: [Address: String] = [:]) throws -> Devnet {
        var net = try Devnet(at: .osaka, baseFee: 1)
        net.config.amsterdamTime = 0
        net.config.amsterdamDraftUntil = net.context.timestamp + (isDraft ? 1 : 0)
        let required: [Address: String] = [
            SystemContracts.withdrawals: "00", SystemContracts.consolidations: "00",
            SystemContracts.builderDeposits: "00", SystemContracts.builderExits: "00", store: "365f5500",
        ]
        for (address, code) in required.merging(codes, uniquingKeysWith: { $1 }) {
            try net.state.setCode(try #require([UInt8](hex: code)), of: address)
        }
        try net.states.commit(&net.state)
        net.state = try net.states.state()
        return net
    }

    private static func call(_ target: Address, inputSize: Int = 0) -> String {
        "5f5f600\(inputSize)5f5f73\(target.hex)5af150"
    }

    private static func block(
        _ net: inout Devnet, _ transactions: [Transaction] = [], paying payments: [Address: UInt64] = [:]
    ) throws -> ExecutionOutcome {
        try EVMExecutor().execute(
            try transactions.map { try RecoveredTransaction(recovering: $0) },
            withdrawals: payments.map { Withdrawal(index: 0, validatorIndex: 0, address: $0.key, amount: $0.value) },
            on: &net.state, in: net.context, config: net.config)
    }

    /// For each account of the access list, the numbers of written slots, read slots, balances, nonces and codes.
    private static func entries(_ outcome: ExecutionOutcome) throws -> [Address: [Int]] {
        var reader = RLPReader(try #require(outcome.accessList))
        var accounts = try reader.readList()
        var entries: [Address: [Int]] = [:]
        while !accounts.isAtEnd {
            var fields = try accounts.readList()
            let address: Address = try fields.read()
            entries[address] = try (0..<5).map { _ in try fields.readList().countItems() }
        }
        return entries
    }

    /// One call fills a slot, and then other code clears it. Returns how much more `GAS` reports than under the draft.
    private func repaid(clearing code: String, inner: String = "00", reservoir: UInt64 = 0) throws -> UInt64 {
        let results = try [false, true].map { isDraft -> (left: UInt64, used: UInt64) in
            let outer = Self.call(Self.store, inputSize: 1) + code + "5a5f5260205ff3"
            var net = try Self.net(isDraft: isDraft, [Self.outer: outer, Self.inner: inner])
            let transaction = Devnet.transfer(to: Self.outer, value: 0, gasLimit: Transaction.maxGasLimit + reservoir)
            let result = try EVMExecutor().execute(
                try RecoveredTransaction(recovering: transaction), on: &net.state, in: net.context, gasUsed: 0,
                config: net.config)
            guard case .returned(let output) = result.ending else { throw ExecutionError.refused("it has failed") }
            return (output.suffix(8).reduce(0) { $0 << 8 | UInt64($1) }, result.gasUsed)
        }
        #expect(results[0].used == results[1].used)
        return results[0].left &- results[1].left
    }

    @Test func aSuccessfulChildRepaysSpilledStateGas() throws {
        let clear = Self.call(Self.store)
        #expect(try repaid(clearing: clear) == Self.slotGas)
        #expect(try repaid(clearing: clear, reservoir: 20_000) == Self.slotGas - 20_000)
        #expect(try repaid(clearing: clear, reservoir: 200_000) == 0)
        #expect(try repaid(clearing: Self.call(Self.inner), inner: clear) == Self.slotGas)
        // CREATE, with these 30 bytes as init code.
        #expect(try repaid(clearing: "7d\(clear)5f52601e60025ff050") == Self.slotGas)
    }

    @Test(arguments: ["5f5ffd", "fe"]) func aFailedChildRepaysNothing(ending: String) throws {
        #expect(try repaid(clearing: Self.call(Self.inner), inner: Self.call(Self.store) + ending) == 0)
    }

    @Test(arguments: [false, true]) func theTotalGasLimitHas32Bits(isDraft: Bool) throws {
        func run(_ gasLimit: UInt64) throws -> Int {
            var net = try Self.net(isDraft: isDraft)
            net.context.gasLimit = 1 << 33
            return try Self.block(&net, [Devnet.transfer(gasLimit: gasLimit, maxFee: 1, tip: 0)]).receipts.count
        }
        #expect(try run((1 << 32) - 1) == 1)
        #expect((try? run(1 << 32)) == (isDraft ? 1 : nil))
        #expect(throws: ChainError.gasLimitAboveCap) {
            try Devnet.transfer(gasLimit: 1 << 32).check(at: .amsterdam, chainID: 7)
        }
    }

    @Test(arguments: [false, true]) func changesAtOneIndexCancelOut(isDraft: Bool) throws {
        var net = try Self.net(
            isDraft: isDraft,
            [
                SystemContracts.beaconRoots: Self.call(Self.store, inputSize: 1),
                SystemContracts.blockHashes: Self.call(Self.store),
                // Forwards its whole balance.
                SystemContracts.withdrawals: "5f5f5f5f4773\(Devnet.stranger.hex)5af1",
            ])
        let entries = try Self.entries(try Self.block(&net, paying: [SystemContracts.withdrawals: 5]))
        #expect(entries[Self.store] == (isDraft ? [1, 0, 0, 0, 0] : [0, 1, 0, 0, 0]))
        #expect(entries[SystemContracts.withdrawals] == [0, 0, isDraft ? 1 : 0, 0, 0])
        #expect(entries[Devnet.stranger] == [0, 0, 1, 0, 0])
    }

    @Test(arguments: [false, true]) func emptyWithdrawalsAndAbsentSystemContractsAreListed(isDraft: Bool) throws {
        var net = try Self.net(isDraft: isDraft)
        let entries = try Self.entries(try Self.block(&net, paying: [Devnet.stranger: 0]))
        for address in [Devnet.stranger, SystemContracts.beaconRoots, SystemContracts.blockHashes] {
            #expect(entries[address] == (isDraft ? nil : [0, 0, 0, 0, 0]))
        }
        // Nothing else is read, such as the factory of EIP-7997.
        #expect(entries.count == (isDraft ? 4 : 7))
    }

    @Test func buildersHaveRequests() throws {
        var net = try Self.net([SystemContracts.builderDeposits: "60015ff3", SystemContracts.builderExits: "60025ff3"])
        #expect(try Self.block(&net).requests == [[3, 0], [4, 0, 0]])
    }

    @Test func refundsDoNotLowerTheGasOfTheBlock() throws {
        var net = try Self.net([Self.outer: "60015f555f5f55"])
        let outcome = try Self.block(&net, [Devnet.transfer(to: Self.outer, value: 0, gasLimit: 300_000)])
        #expect(outcome.receipts[0].cumulativeGasUsed == outcome.gasUsed - outcome.gasUsed / 5)
    }

    @Test func selfDestructionBurnsNothing() throws {
        var net = try Self.net()
        let outcome = try Self.block(&net, [Devnet.transfer(to: nil, value: 9, gasLimit: 300_000, data: [0x30, 0xff])])
        // The log of the endowment names the new account.
        let logs = outcome.receipts[0].logs
        let created = try #require(logs.first?.topics.last.flatMap { Address($0.bytes[12...]) })
        #expect(logs.count == 1)
        #expect(try net.state.account(created) == Account(balance: 9))
    }

    @Test(arguments: [UInt8(0), 1]) func codeHasAtMost64KiB(excess: UInt8) throws {
        var net = try Self.net()
        net.context.gasLimit = 200_000_000
        let creation = Devnet.transfer(to: nil, gasLimit: 150_000_000, data: [0x62, 1, 0, excess, 0x5f, 0xf3])
        #expect(try Self.block(&net, [creation]).receipts[0].status == (excess == 0 ? .succeeded : .failed))
    }
}
