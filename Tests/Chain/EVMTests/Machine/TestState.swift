import StarlingBlocks
import StarlingEVM
import StarlingPrimitives
import Testing

/// Contracts at small addresses, and their storage before the transaction.
final class TestState: StateSource {
    private var accounts: [Address: Account] = [:]
    private var codes: [Hash32: ContractCode] = [:]
    private var slots: [UInt256: UInt256] = [:]

    func account(_ address: Address) throws(Interruption) -> Account? { accounts[address] }
    func slot(_ slot: UInt256, of address: Address) throws(Interruption) -> UInt256 { slots[slot] ?? .zero }
    func blockHash(_ number: UInt64) throws(Interruption) -> Hash32 { UInt256(number).bigEndian }

    func code(_ hash: Hash32, of address: Address) throws(Interruption) -> ContractCode {
        guard let code = codes[hash] else { throw .stateUnavailable }
        return code
    }

    /// Adds a contract with 100 wei.
    func add(_ code: [UInt8], at address: UInt64, slots: [UInt256: UInt256] = [:]) {
        let code = ContractCode(code)
        codes[code.hash] = code
        accounts[Address(UInt256(address))] = Account(nonce: 1, balance: 100, codeHash: code.hash)
        self.slots = slots
    }
}

/// Executes a call to a contract, and keeps the results.
struct TestRun {
    static let contract: UInt64 = 0x1000
    let outcome: Outcome
    let journal: Journal
    /// The stack before the last opcode, with the top last.
    let stack: [UInt256]
    let gasUsed: UInt64

    /// - Parameter code: in hexadecimal; spaces are ignored.
    init(
        _ code: String, at fork: Fork = .osaka, on state: TestState = TestState(), slots: [UInt256: UInt256] = [:],
        input: [UInt8] = [], gas: UInt64 = 1_000_000, isWarm: Bool = false
    ) throws {
        state.add(try #require([UInt8](hex: code.filter { $0 != " " })), at: Self.contract, slots: slots)
        journal = Journal(state, at: fork)
        let contract = Address(UInt256(Self.contract))
        if isWarm { journal.warm(0, of: contract) }
        var machine = Machine(Environment(fork, chainID: 1), journal)
        let tracer = StackTracer()
        machine.tracer = tracer
        outcome = try machine.run(Message(from: Address(UInt256(0xca11)), to: contract, input: input, gas: gas))
        stack = tracer.stack
        gasUsed = gas - outcome.gasLeft
    }

    var halt: Halt? {
        guard case .halted(let halt) = outcome.ending else { return nil }
        return halt
    }
}

/// Remembers the stack at the last instruction.
private final class StackTracer: Tracer {
    private(set) var stack: [UInt256] = []
    let watchesSteps = true

    func step(_ step: TracedStep) { stack = Array(step.stack) }
    func stepped(cost: StepCost, halt: Halt?) {}
    func entered(_ frame: TracedFrame) {}
    func left(_ outcome: Outcome, gasUsed: UInt64) {}
    func logged(_ log: Log) {}
}
