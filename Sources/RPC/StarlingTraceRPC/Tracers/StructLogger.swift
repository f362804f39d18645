import EVM
import Execution
import Primitives
import StarlingEthRPC

/// go-ethereum's trace of each instruction, the default of debug_traceTransaction.
final class StructLogger: ResultTracer {
    struct Options: Sendable {
        var showsMemory = false
        var showsStack = true
        var showsStorage = true
        var showsReturnData = false
        /// Maximum size of the trace, in bytes; 0 for none. What comes later is left out.
        var limit = 0
    }

    private let options: Options
    /// The entries, with commas between them.
    private var entries: [UInt8] = []
    /// The part of the current entry that follows the cost.
    private var rest: [UInt8] = []
    private var depth = 0
    private var isSkipping = false
    /// The slots that each contract has used until now.
    private var storage: [Address: [UInt256: UInt256]] = [:]
    /// The upper bound that was reserved for the current entry, plus the size of the entries before it.
    private var reservedEnd: Int = 0
    let budget: TraceBudget

    /// The size of a 32-byte word in a JSON array: the digits, `0x`, the quotes and a comma.
    private static let wordBytes: Int = 69

    init(_ options: Options, budget: TraceBudget) { (self.options, self.budget) = (options, budget) }

    let watchesSteps = true

    func step(_ step: TracedStep) {
        (depth, isSkipping) = (step.depth, options.limit > 0 && entries.count > options.limit)
        guard !isSkipping else { return }
        let size: Int = maxSize(of: step)
        isSkipping = !budget.reserve(size)
        guard !isSkipping else { return }
        reservedEnd = entries.count + size
        if !entries.isEmpty { entries.append(UInt8(ascii: ",")) }
        entries += #"{"pc":\#(step.counter),"op":"\#(InstructionNames[step.instruction])","gas":\#(step.gas)"#.utf8
        rest.removeAll(keepingCapacity: true)
        if options.showsStack { write("stack", step.stack.lazy.map(\.hexQuantity)) }
        if options.showsReturnData, !step.returnData.isEmpty {
            rest += #","returnData":"0x\#(Hex.encode(step.returnData))""#.utf8
        }
        if options.showsMemory, !step.memory.isEmpty { write(memory: step.memory) }
        if options.showsStorage, let slot = step.usedSlot { write(slot, of: step) }
        if step.refund != 0 { rest += #","refund":\#(UInt64(bitPattern: step.refund))"#.utf8 }
    }

    /// An upper bound for the size of an instruction's entry.
    private func maxSize(of step: TracedStep) -> Int {
        var words: Int = options.showsStack ? step.stack.count : 0
        if options.showsMemory { words += step.memory.count / 32 }
        if options.showsStorage, step.usedSlot != nil { words += 2 * ((storage[step.address]?.count ?? 0) + 1) }
        return 320 + Self.wordBytes * words + (options.showsReturnData ? 2 * step.returnData.count : 0)
    }

    func stepped(cost: UInt64, halt: Halt?) {
        guard !isSkipping else { return }
        entries += #","gasCost":\#(cost),"depth":\#(depth)"#.utf8
        if let halt, halt.isBeforeExecution { entries += #","error":"\#(halt)""#.utf8 }
        entries += rest
        entries.append(UInt8(ascii: "}"))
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
        text += #","structLogs":["#.utf8
        // In place, because a copy would double the memory.
        entries.insert(contentsOf: text, at: 0)
        entries += "]}".utf8
        return entries
    }

    private func write(_ name: String, _ values: some Sequence<String>) {
        rest += #","\#(name)":["#.utf8
        var isFirst = true
        for value in values {
            rest += (isFirst ? #"""# : #",""#).utf8
            rest += value.utf8
            rest.append(UInt8(ascii: #"""#))
            isFirst = false
        }
        rest.append(UInt8(ascii: "]"))
    }

    /// The EVM's memory is a whole number of words.
    private func write(memory: UnsafeRawBufferPointer) {
        let words: StrideTo<Int> = stride(from: 0, to: memory.count, by: 32)
        write("memory", words.lazy.map { "0x" + Hex.encode(memory[$0..<$0 + 32]) })
    }

    /// All slots that the contract has used, with the one that the instruction reads or writes.
    private func write(_ slot: UInt256, of step: TracedStep) {
        let isWriting = step.instruction == 0x55
        guard !isWriting || step.stack.count >= 2 else { return }
        storage[step.address, default: [:]][slot] =
            isWriting ? step.stack[step.stack.count - 2] : (try? step.journal.slot(slot, of: step.address)) ?? .zero
        let slots = (storage[step.address] ?? [:]).sorted { $0.key < $1.key }
        rest += #","storage":{"#.utf8
        for (index, slot) in slots.enumerated() {
            rest += #"\#(index > 0 ? "," : "")"\#(slot.key.bigEndian)":"\#(slot.value.bigEndian)""#.utf8
        }
        rest.append(UInt8(ascii: "}"))
    }
}
