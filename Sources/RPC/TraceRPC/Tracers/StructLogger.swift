import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// go-ethereum's opcode tracer, the default of debug_traceTransaction.
final class StructLogger: ResultTracer {
    struct Options: Sendable {
        var showsMemory = false
        var showsStack = true
        var showsStorage = true
        var showsReturnData = false
        /// The number of instructions after which further ones are omitted; 0 for no limit.
        var limit = 0
    }

    private let options: Options
    private let opcodes: OpcodeNames
    private let hasStateGas: Bool
    private var count: Int = 0
    /// The JSON of the completed entries, separated by commas.
    private var entries: [UInt8] = []
    /// The current entry.
    private var entry: JSONWriter = .init(capacity: 2048)
    /// The position in `entry` where the cost belongs, which is known only after the instruction.
    private var costOffset: Int = 0
    private var depth = 0
    private var reservoir: UInt64 = 0
    /// The slot that the current instruction reads or writes, unless it halts.
    private var access: (address: Address, slot: UInt256, value: UInt256)?
    private var isSkipping = false
    /// The slots that each contract has accessed so far.
    private var storage: [Address: [UInt256: UInt256]] = [:]
    /// The upper bound that was reserved for the current entry, plus the size of the entries before it.
    private var reservedEnd: Int = 0
    let budget: TraceBudget

    /// The size of a 32-byte word in a JSON array: the digits, `0x`, the quotes and a comma.
    private static let wordBytes: Int = 69

    init(_ options: Options, _ scope: TraceScope) {
        self.options = options
        opcodes = scope.opcodes
        hasStateGas = scope.fork >= .amsterdam
        budget = scope.budget
    }

    let watchesSteps = true

    func step(_ step: TracedStep) {
        isSkipping = options.limit > 0 && count >= options.limit
        guard !isSkipping else { return }
        let size: Int = maxSize(of: step)
        isSkipping = !budget.reserve(size)
        guard !isSkipping else { return }
        count += 1
        depth = step.depth
        reservoir = step.stateGas
        reservedEnd = entries.count + size
        if !entries.isEmpty { entries.append(UInt8(ascii: ",")) }
        entry.removeAll()
        entry.beginInstruction(step, opcodes)
        entry.number("gas", step.gas)
        costOffset = entry.bytes.count
        if options.showsStack { entry.quantities("stack", step.stack[...]) }
        if options.showsReturnData, !step.returnData.isEmpty { entry.data("returnData", buffer: step.returnData) }
        if options.showsMemory, !step.memory.isEmpty { write(memory: step.memory) }
        if step.refund != 0 { entry.number("refund", UInt64(bitPattern: step.refund)) }
        access = options.showsStorage ? accessedSlot(of: step) : nil
    }

    /// An upper bound for the size of an instruction's entry.
    private func maxSize(of step: TracedStep) -> Int {
        var words: Int = options.showsStack ? step.stack.count : 0
        if options.showsMemory { words += step.memory.count / 32 }
        if options.showsStorage, step.usedSlot != nil { words += 2 * ((storage[step.address]?.count ?? 0) + 1) }
        return 400 + Self.wordBytes * words + (options.showsReturnData ? 2 * step.returnData.count : 0)
    }

    func stepped(cost: StepCost, halt: Halt?) {
        guard !isSkipping else { return }
        if let access, halt == nil {
            storage[access.address, default: [:]][access.slot] = access.value
            writeStorage(of: access.address)
        }
        entry.endObject()
        let end = entry.bytes.count
        entry.number("gasCost", cost.execution)
        if cost.state != 0 { entry.encoded("stateGasCost", Array("\(cost.state)".utf8)) }
        if reservoir != 0 { entry.number("stateGasReservoir", reservoir) }
        entry.number("depth", UInt64(depth))
        if let halt { entry.string("error", "\(halt)") }
        let bytes = entry.bytes.assumingMemoryBound(to: UInt8.self)
        entries += UnsafeBufferPointer(rebasing: bytes[..<costOffset])
        entries += UnsafeBufferPointer(rebasing: bytes[end...])
        entries += UnsafeBufferPointer(rebasing: bytes[costOffset..<end])
        budget.release(reservedEnd - entries.count)
    }

    func text(of result: TransactionResult) -> [UInt8] {
        let (hasFailed, output): (Bool, [UInt8]) =
            switch result.ending {
            case .returned(let output): (false, output)
            case .reverted(let output): (true, output)
            case .halted: (true, [])
            }
        guard budget.reserve(2 * output.count) else { return [] }
        var text = Array(
            #"{"gas":\#(result.gasUsed),"failed":\#(hasFailed),"returnValue":"0x\#(Hex.encode(output))""#.utf8)
        if hasStateGas {
            let gas: GasSettlement = result.settlement
            text += #","regularGasUsed":\#(gas.execution),"stateGasUsed":\#(gas.state),"gasRefund":\#(gas.refund)"#.utf8
        }
        text += #","structLogs":["#.utf8
        // Prepend in place, because a copy would double the memory use.
        entries.insert(contentsOf: text, at: 0)
        entries += "]}".utf8
        return entries
    }

    /// Writes the EVM's memory, whose size is always a multiple of 32 bytes.
    private func write(memory: UnsafeRawBufferPointer) {
        entry.beginArray("memory")
        for offset in stride(from: 0, to: memory.count, by: 32) {
            entry.data(UnsafeRawBufferPointer(rebasing: memory[offset..<offset + 32]))
        }
        entry.endArray()
    }

    /// The slot of an SLOAD or SSTORE (0x55), with its value after the instruction.
    private func accessedSlot(of step: TracedStep) -> (address: Address, slot: UInt256, value: UInt256)? {
        guard let slot = step.usedSlot else { return nil }
        let value: UInt256? =
            step.instruction == 0x55
            ? step.stack.dropLast().last : budget.reading { try step.journal.slot(slot, of: step.address) }
        return value.map { (step.address, slot, $0) }
    }

    /// Writes all slots that a contract has accessed so far.
    private func writeStorage(of address: Address) {
        let slots = (storage[address] ?? [:]).sorted { $0.key < $1.key }
        entry.beginObject("storage")
        for slot in slots { entry.member(slot.key.bigEndian, slot.value.bigEndian) }
        entry.endObject()
    }
}

extension JSONWriter {
    /// Opens an instruction's object, and writes its program counter and opcode.
    mutating func beginInstruction(_ step: TracedStep, _ opcodes: OpcodeNames) {
        beginObject()
        number("pc", UInt64(step.counter))
        encoded("op", opcodes[step.instruction])
    }

    mutating func quantities(_ name: StaticString, _ words: Slice<UnsafeBufferPointer<UInt256>>) {
        beginArray(name)
        for word in words { quantity(word) }
        endArray()
    }
}
