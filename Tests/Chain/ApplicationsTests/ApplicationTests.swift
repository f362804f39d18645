import StarlingApplications
import StarlingBlocks
import StarlingExecution
import StarlingPrimitives
import Testing

@Suite("The state, gas and fees of an application")
struct ApplicationTests {
    @Test(arguments: [(0, 1), (28, 1), (29, 2), (60, 2), (61, 3), (16_384, 513)])
    func aValueComesBackAndCostsItsSlots(size: Int, slots: Int) throws {
        var bench = try Bench()
        let value = (0..<size).map { UInt8($0 % 255 + 1) }
        #expect(try bench.query([1]) == .returned([0]))
        #expect(try bench.apply { try $0.set(value, for: [1]) }.cumulativeGasUsed == 21_000 + 20_000 * slots)
        #expect(try bench.apply { try $0.set(value, for: [1]) }.cumulativeGasUsed == 21_000 + 5_000 * slots)
        #expect(try bench.query([1], gas: UInt64(2_100 * slots)) == .returned([1] + value))
        #expect(try bench.query([1], gas: UInt64(2_100 * slots - 1)) == .halted("out of gas"))
    }

    @Test func nothingStaysOfALongerOrRemovedValue() throws {
        var (bench, other) = (try Bench(), try Bench())
        try bench.apply { try $0.set([UInt8](repeating: 9, count: 200), for: [1]) }
        try bench.apply { try $0.set([5], for: [1]) }
        try other.apply { try $0.set([5], for: [1]) }
        #expect(try bench.storageRoot() == other.storageRoot())
        #expect(try bench.storageRoot() != .emptyTrieRoot)
        try bench.apply { try $0.set(nil, for: [1]) }
        #expect(try bench.storageRoot() == .emptyTrieRoot)
    }

    @Test func aCallReadsWhatItHasWritten() throws {
        var bench = try Bench()
        try bench.apply { state in
            try state.set([UInt8(state.number), UInt8(state.timestamp)], for: [1])
            let value = try state.value(for: [1])
            try state.set(value, for: [2])
        }
        #expect(try bench.query([2]) == .returned([1, 1, 9]))
    }

    @Test func sizesAreLimited() throws {
        var bench = try Bench()
        #expect(throws: ExecutionError.refused("test: a value has at most 16384 bytes")) {
            try bench.check { try $0.set([UInt8](repeating: 0, count: 16_385), for: [1]) }
        }
        #expect(throws: ExecutionError.refused("test: a key has at most 1024 bytes")) {
            try bench.check { _ = try $0.value(for: [UInt8](repeating: 0, count: 1_025)) }
        }
        #expect(throws: ExecutionError.refused("test: a log has at most 4 topics")) {
            try bench.check { try $0.log(topics: [Hash32](repeating: .zero, count: 5)) }
        }
    }

    @Test func aCheckChangesNothing() throws {
        var bench = try Bench()
        let root = try bench.state.root()
        try bench.check { try $0.set([1], for: [1]) }
        #expect(try bench.state.root() == root)
    }

    @Test("fees are those of the EVM, also if the sender is the author", arguments: [false, true], [false, true])
    func fees(isAuthor: Bool, hasFloor: Bool) throws {
        var bench = try Bench()
        if isAuthor { bench.context.author = Bench.sender }
        if hasFloor { (bench.genesis.config.shanghaiTime, bench.genesis.config.cancunTime) = (0, 0) }
        if hasFloor { bench.genesis.config.pragueTime = 0 }
        var other = bench
        let data = [UInt8](repeating: 1, count: 100)
        let receipt = try bench.apply(bench.transaction(data: data)) { _ in }
        let plain = try other.apply(other.transaction(to: DevAccounts.address(1), data: data)) { _ in }
        #expect(receipt == plain && receipt.cumulativeGasUsed == (hasFloor ? 25_000 : 22_600))
        #expect(try bench.state.root() == other.state.root())
    }

    @Test func aRefusedTransactionPaysAndChangesNothing() throws {
        var bench = try Bench()
        let receipt = try bench.apply { state in
            try state.set([1], for: [1])
            try state.log(topics: [])
            throw ApplicationError.refused("no")
        }
        #expect(receipt.status == .failed && receipt.logs.isEmpty && receipt.cumulativeGasUsed == 41_375)
        #expect(try bench.query([1]) == .returned([0]))
        #expect(try bench.state.account(Bench.sender)?.nonce == 1)
        #expect(try bench.state.account(bench.context.author)?.balance == UInt256(3 * 41_375))
    }

    @Test func aLackOfGasCantBeCaught() throws {
        var bench = try Bench()
        let receipt = try bench.apply(bench.transaction(gas: 50_000)) { state in
            try state.set([1], for: [1])
            try? state.charge(.max)
        }
        #expect(receipt.status == .failed && receipt.cumulativeGasUsed == 50_000)
        #expect(try bench.query([1]) == .returned([0]))
    }

    @Test func logsAreInTheReceipt() throws {
        var bench = try Bench()
        let receipt = try bench.apply { try $0.log(topics: [.emptyCodeHash], data: [1, 2]) }
        #expect(receipt.logs == [Log(address: Bench.address, topics: [.emptyCodeHash], data: [1, 2])])
        #expect(receipt.cumulativeGasUsed == 21_766)
    }

    @Test func anApplicationThatIsAwayChangesNothing() throws {
        var bench = try Bench()
        let root = try bench.state.root()
        #expect(throws: ExecutionError.executorFailed("the application test: away")) {
            try bench.apply { _ in throw ApplicationError.unavailable("away") }
        }
        #expect(try bench.state.root() == root)
    }

    @Test func etherIsRefusedByThePoolAndComesBackInABlock() throws {
        var bench = try Bench()
        let transaction = try bench.transaction(value: 5)
        #expect(throws: ExecutionError.refused("test: an application accepts no ether, blobs or authorizations")) {
            try bench.check(transaction) { _ in }
        }
        #expect(try bench.apply(transaction) { try $0.set([1], for: [1]) }.status == .failed)
        #expect(try bench.state.account(Bench.address)?.balance == .zero)
        #expect(try bench.query([1]) == .returned([0]))
    }

    @Test func aContractsCallFails() throws {
        var bench = try Bench()
        let contract = DevAccounts.address(1)
        // Stores ISZERO(CALL(GAS, application, 0, 0, 0, 0, 0)) in slot 0.
        let call: [UInt8] = [0x60, 0, 0x80, 0x80, 0x80, 0x80, 0x73] + Bench.address.bytes
        try bench.state.apply([AccountChange(contract, code: call + [0x5a, 0xf1, 0x15, 0x60, 0, 0x55])])
        let receipt = try bench.apply(bench.transaction(to: contract)) { try $0.set([1], for: [1]) }
        #expect(receipt.status == .succeeded)
        #expect(try bench.state.slot(.zero, of: contract) == .one)
        #expect(try bench.query([1]) == .returned([0]))
    }

    @Test func theGenesisNamesTheApplications() throws {
        var genesis = try Bench().genesis
        #expect(genesis.applications == ["test"] && Genesis.devnet().applications.isEmpty)
        #expect("\(Bench.address)" == "0x6170702f74657374000000000000000000000000")
        #expect(throws: ApplicationSetupError.missing("test")) {
            try ApplicationExecutor([Scripted(name: "other")], genesis: genesis)
        }
        for name in ["", "Test", "a b", "ä", "12345678901234567"] {
            #expect(throws: ApplicationSetupError.invalidName(name)) { try genesis.addApplications([name]) }
        }
        genesis.config.amsterdamTime = 100
        #expect(throws: ApplicationSetupError.unsupportedFork(.amsterdam)) {
            try ApplicationExecutor([Scripted()], genesis: genesis)
        }
    }
}
