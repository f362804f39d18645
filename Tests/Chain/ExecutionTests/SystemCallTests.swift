import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingPrimitives
import Synchronization
import Testing

/// Answers the calls of the system as a test wants, and notes them.
private final class CallRecorder: ContractExecutor {
    struct Call: Hashable {
        let contract: Address
        let input: [UInt8]
    }

    private let answers: [Address: TransactionResult]
    private let noted = Mutex([Call]())

    init(_ answers: [Address: TransactionResult] = [:]) { self.answers = answers }

    var calls: [Call] { noted.withLock { $0 } }

    func execute(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult { throw .executorFailed("there are no transactions") }

    func callAsSystem(
        _ contract: Address, _ input: [UInt8], on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) -> TransactionResult {
        noted.withLock { $0.append(Call(contract: contract, input: input)) }
        return answers[contract] ?? TransactionResult(.returned([]), gasUsed: 0)
    }
}

@Suite("What blocks call by themselves, from Cancun on")
struct SystemCallTests {
    private static let root = Hash32(filledWith: 4)
    private static let parent = Hash32(filledWith: 5)
    private static let slot = Hash32(filledWith: 6)
    private static let contracts = [
        SystemContracts.beaconRoots, SystemContracts.blockHashes, SystemContracts.withdrawals,
        SystemContracts.consolidations,
    ]

    /// A chain with the contracts.
    private static func devnet(at fork: Fork, lacking missing: Address? = nil) throws -> Devnet {
        var net = try Devnet(at: fork)
        (net.context.parentBeaconBlockRoot, net.context.parentHash) = (root, parent)
        for contract in contracts where contract != missing { try net.state.setCode([0xfe], of: contract) }
        return net
    }

    private static func execute(
        _ net: inout Devnet, by executor: CallRecorder
    ) throws(ExecutionError) -> ExecutionOutcome {
        try executor.execute([], on: &net.state, in: net.context, config: net.config)
    }

    @Test("each fork has its calls, in their order")
    func order() throws {
        let calls = [
            CallRecorder.Call(contract: Self.contracts[0], input: Self.root.bytes),
            CallRecorder.Call(contract: Self.contracts[1], input: Self.parent.bytes),
            CallRecorder.Call(contract: Self.contracts[2], input: []),
            CallRecorder.Call(contract: Self.contracts[3], input: []),
        ]
        for (fork, count) in [(Fork.shanghai, 0), (.cancun, 1), (.prague, 4), (.osaka, 4)] {
            var net = try Self.devnet(at: fork)
            let executor = CallRecorder()
            let outcome = try Self.execute(&net, by: executor)
            #expect(executor.calls == Array(calls.prefix(count)), "\(fork)")
            #expect(outcome.requests == (fork < .prague ? nil : []))
        }
        var net = try Self.devnet(at: .osaka)
        net.config.amsterdamTime = 0
        #expect(throws: ExecutionError.unsupportedFork(.amsterdam)) { try Self.execute(&net, by: CallRecorder()) }
    }

    @Test(arguments: ChainConfig.unsupportedForks.map(\.key), [0, 1, UInt64.max])
    func aForkWithoutRulesHaltsTheChain(key: String, time: UInt64) throws {
        var net = try Self.devnet(at: .osaka)
        net.config[keyPath: try #require(ChainConfig.timeForks.first { $0.key == key }).path] = time
        var failure = ""
        do { _ = try Self.execute(&net, by: CallRecorder()) } catch { failure = "\(error)" }
        #expect(time == 1 ? failure.contains("has reached \(key)") : failure.isEmpty)
    }

    /// Besu's `MainnetProtocolSpecs`. Such a chain stood still, because the contracts are rarely there.
    @Test(
        "chains whose signers or validators are known make no calls, unless the config names all contracts for requests",
        arguments: ["clique", "qbft", "ibft2"])
    func authority(consensus: String) throws {
        var net = try Self.devnet(at: .prague, lacking: Self.contracts[2])
        if consensus == "clique" {
            net.config.clique = CliqueConfig(period: 1)
        } else {
            net.config.sections[consensus] = ["blockperiodseconds": 1]
        }
        net.config.depositContractAddress = Address(filledWith: 8)
        let silent = CallRecorder()
        #expect(try Self.execute(&net, by: silent).requests == [])
        #expect(silent.calls.isEmpty)
        let (withdrawals, consolidations) = (Address(filledWith: 9), Address(filledWith: 10))
        (net.config.withdrawalRequestContractAddress, net.config.consolidationRequestContractAddress) =
            (withdrawals, consolidations)
        for contract in [withdrawals, consolidations] { try net.state.setCode([0xfe], of: contract) }
        let executor = CallRecorder([withdrawals: TransactionResult(.returned([7]), gasUsed: 0)])
        #expect(try Self.execute(&net, by: executor).requests == [[1, 7]])
        #expect(executor.calls.map(\.contract) == Array(Self.contracts.prefix(2)) + [withdrawals, consolidations])
    }

    @Test("the calls change the state, and what they return are requests")
    func results() throws {
        var net = try Self.devnet(at: .prague)
        let change = AccountChange(Self.contracts[0], slots: [Self.slot: 7])
        let outcome = try Self.execute(
            &net,
            by: CallRecorder([
                Self.contracts[0]: TransactionResult(.returned([]), gasUsed: 0, changes: [change]),
                Self.contracts[2]: TransactionResult(.returned([1, 2]), gasUsed: 0),
                Self.contracts[3]: TransactionResult(.returned([3]), gasUsed: 0),
            ]))
        #expect(try net.state.slot(Self.slot, of: Self.contracts[0]) == 7)
        #expect(outcome.requests == [[1, 1, 2], [2, 3]] && outcome.gasUsed == 0)
    }

    @Test("without an EVM such a block can't be executed, unless the contracts are missing")
    func transfersOnly() throws {
        var net = try Self.devnet(at: .cancun)
        #expect(throws: ExecutionError.contractCall(Self.contracts[0])) {
            try TransferExecutor().execute([], on: &net.state, in: net.context, config: net.config)
        }
        net = try Devnet(at: .cancun)
        _ = try TransferExecutor().execute([], on: &net.state, in: net.context, config: net.config)
    }

    @Test("a block is invalid if the contracts for requests are missing or fail; the others may")
    func failures() throws {
        for (index, contract) in Self.contracts.enumerated() {
            let failing = CallRecorder([contract: TransactionResult(.halted("out of gas"), gasUsed: 0)])
            for (executor, missing) in [(failing, nil), (CallRecorder(), contract)] {
                var net = try Self.devnet(at: .prague, lacking: missing)
                if index < 2 {
                    _ = try Self.execute(&net, by: executor)
                } else {
                    #expect(throws: ExecutionError.systemContract(contract)) { try Self.execute(&net, by: executor) }
                }
            }
        }
    }

    @Test("events of the deposit contract are requests, too")
    func deposits() throws {
        var net = try Self.devnet(at: .prague)
        let contract = Address(filledWith: 9)
        net.config.depositContractAddress = contract
        // The ABI's form of five byte strings: where each begins, then its length and its bytes, filled up to 32.
        let parts = [48, 32, 8, 96, 8].enumerated().map { [UInt8](repeating: UInt8($0.offset + 1), count: $0.element) }
        var (heads, tails): ([UInt8], [UInt8]) = ([], [])
        for part in parts {
            heads += UInt256(UInt64(160 + tails.count)).bigEndian.bytes
            tails += UInt256(UInt64(part.count)).bigEndian.bytes + part
            tails += [UInt8](repeating: 0, count: (32 - part.count % 32) % 32)
        }
        let topic = Keccak256.hash(Array("DepositEvent(bytes,bytes,bytes,bytes,bytes)".utf8))
        func outcome(_ logs: [Log]) throws -> ExecutionOutcome {
            var outcome = ExecutionOutcome()
            outcome.receipts = [Receipt(type: 2, status: .succeeded, cumulativeGasUsed: 1, logs: logs)]
            try CallRecorder().end(&outcome, withdrawals: [], on: &net.state, in: net.context, config: net.config)
            return outcome
        }
        let log = Log(address: contract, topics: [topic], data: heads + tails)
        let others = [Log(address: contract, topics: [Self.slot]), Log(address: Self.contracts[0], topics: [topic])]
        #expect(try outcome(others + [log, log]).requests == [[0] + (parts + parts).flatMap(\.self)])
        #expect(throws: ExecutionError.systemContract(contract)) {
            try outcome([Log(address: contract, topics: [topic], data: Array(log.data.dropLast()))])
        }
    }

    /// The known answer is block 13 of go-ethereum's test chain (cmd/devp2p/internal/ethtest/testdata).
    @Test func theHashOfRequests() throws {
        #expect(ExecutionRequests.hash([]) == .emptyRequestsHash)
        #expect(ExecutionRequests.hash([[1], [2]]) == .emptyRequestsHash)
        let request = try #require(
            [UInt8](
                hex: "017435ed30a8b4aeb0877cef0c6e8cffe834eb865fb917cfdc0d25b72d55cf94db328e1629b7f4fde2c30cdacf873b66"
                    + "4416f76a0c7f7cc50c9f72a3cb84be88144cde9125800d000000000000"))
        let hash = Hash32(hex: "57cac3e52cdcd73e52bd9e54956e0eae370f00ed41f68edc78266bdb46c3a543")
        #expect(ExecutionRequests.hash([request]) == hash)
    }
}

extension FixedBytes {
    init(filledWith byte: UInt8) {
        self = Self([UInt8](repeating: byte, count: Self.byteCount)) ?? .zero
    }
}
