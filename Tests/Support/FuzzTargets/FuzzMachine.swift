import StarlingBlocks
import StarlingEVM
import StarlingEthCrypto
import StarlingPrimitives

/// The EVM with any code in two contracts that know each other, at any fork. Whatever the code is, no gas is gained, memory is
/// paid for, what has failed has changed nothing, and the same run ends the same.
package func fuzzMachine(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    let fork = Fork.allCases[input.choice(Fork.allCases.count)]
    let isCreation = input.choice(8) == 7
    let value = UInt256(UInt64(input.choice(3)))
    let gas = UInt64(input.uint16()) * 16
    let second = input.block()
    let accounts = FuzzAccounts([FuzzAccounts.first: Array(input.rest), FuzzAccounts.second: second])

    let journal = Journal(accounts, at: fork)
    var machine = Machine(Environment(fork, chainID: 1), journal)
    let watch = GasWatch(at: fork)
    machine.tracer = watch
    let message = Message(
        from: FuzzAccounts.caller, to: isCreation ? nil : FuzzAccounts.first, value: value,
        input: isCreation ? Array(input.rest) : second, gas: gas)
    let outcome: Outcome
    do throws(Interruption) { outcome = try machine.run(message) } catch { throw BrokenProperty("the run is given up") }

    if let broken = watch.broken { throw BrokenProperty(broken) }
    try require(outcome.gasLeft <= gas, "\(outcome.gasLeft) of \(gas) gas are left")
    if outcome.ending != .returned {
        try require(journal.logs.isEmpty, "a message that has failed has logs")
        let changed = journal.finish().filter { $0.address != FuzzAccounts.caller && $0.current != $0.original }
        try require(changed.isEmpty, "a message that has failed has changed \(changed.map(\.address))")
    }

    // Without anybody who watches, other code runs.
    var unwatched = Machine(Environment(fork, chainID: 1), Journal(accounts, at: fork))
    unwatched.tracer = nil
    let again = try? unwatched.run(message)
    try require(
        again?.ending == outcome.ending && again?.output == outcome.output && again?.gasLeft == outcome.gasLeft,
        "watched, the run ends with \(outcome.ending) and \(outcome.gasLeft) gas, else with \(String(describing: again))"
    )
}

/// Checks the gas and the memory before each instruction.
private final class GasWatch: Tracer {
    let watchesSteps = true
    private(set) var broken: String?
    /// The most gas that each frame may have, the innermost last.
    private var frames: [UInt64] = []
    /// Whether a frame gets back the gas for growth of the state that it undoes (EIP-8037). Its limit is the gas that it began with
    /// then, and else that before its last instruction.
    private let isRepaid: Bool

    init(at fork: Fork) { isRepaid = fork >= .amsterdam }

    func step(_ step: TracedStep) {
        if frames.count > step.depth { frames.removeLast(frames.count - step.depth) }
        if frames.count == step.depth {
            if step.gas > frames[step.depth - 1] { broken = "gas grows from \(frames[step.depth - 1]) to \(step.gas)" }
            if !isRepaid { frames[step.depth - 1] = step.gas }
        } else {
            frames.append(step.gas)
        }
        // A frame of all gas that there can be pays three for each word.
        if step.memory.count / 32 * 3 > Int(UInt16.max) * 16 { broken = "\(step.memory.count) bytes of memory" }
        if step.stack.count > 1_024 { broken = "\(step.stack.count) values on the stack" }
    }

    func stepped(cost: StepCost, halt: Halt?) {}
    func entered(_ frame: TracedFrame) {}
    func left(_ outcome: Outcome, gasUsed: UInt64) {}
    func logged(_ log: Log) {}
}

/// A caller with a balance, and contracts.
private final class FuzzAccounts: StateSource {
    static let caller = address(0xca)
    static let first = address(0x100_1)
    static let second = address(0x100_2)

    private let codes: [Address: ContractCode]

    init(_ codes: [Address: [UInt8]]) { self.codes = codes.mapValues { ContractCode($0) } }

    private static func address(_ number: UInt64) -> Address { Address(lastBytesOf: UInt256(number).bigEndian) }

    func account(_ address: Address) -> Account? {
        if address == Self.caller { return Account(nonce: 1, balance: UInt256(1_000)) }
        return codes[address].map { Account(nonce: 1, balance: UInt256(5), codeHash: $0.hash) }
    }

    func code(_ hash: Hash32, of address: Address) -> ContractCode { codes[address] ?? .empty }

    /// Some slots of each contract have a value.
    func slot(_ slot: UInt256, of address: Address) -> UInt256 { slot < UInt256(4) ? slot : .zero }

    func blockHash(_ number: UInt64) -> Hash32 { Hash32() }
}
