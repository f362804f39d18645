import StarlingBlocks
import StarlingEVM
import StarlingEthRPC
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives

/// Parity's `vmTrace`: each instruction with its writes to the stack, memory and storage, nested by call.
///
/// An instruction's effects are visible only at the next step of its frame, so its object stays open until then.
final class VMTracer: ResultTracer {
    private struct Instruction {
        let opcode: UInt8
        let gas: UInt64
        let reservoir: UInt64
        let memory: Range<Int>?
        let store: (key: UInt256, value: UInt256)?
        var cost: UInt64 = 0
        var hasFailed: Bool = false
        var hasSubtrace: Bool = false
    }

    private struct Frame {
        /// The account whose code has yet to be written; nil once it is written.
        var codeAddress: Address?
        var open: Instruction?
    }

    /// An upper bound for the JSON size of an instruction, without its pushed words and memory.
    private static let instructionBytes: Int = 280

    private let fork: Fork
    private let opcodes: OpcodeNames
    private var json: JSONWriter = .init(capacity: 4096)
    private var frames: [Frame] = []
    private var isInSelfDestruct: Bool = false
    /// The bytes of the budget that this tracer holds.
    private var reserved: Int = 0
    let budget: TraceBudget
    let watchesSteps: Bool = true

    init(_ scope: TraceScope) {
        fork = scope.fork
        opcodes = scope.opcodes
        budget = scope.budget
    }

    func entered(_ frame: TracedFrame) {
        isInSelfDestruct = frame.kind == .selfDestruct
        guard !isInSelfDestruct, reserve(64) else { return }
        if frames.isEmpty {
            json.beginObject()
        } else {
            frames[frames.count - 1].open?.hasSubtrace = true
            json.beginObject("sub")
        }
        frames.append(Frame(codeAddress: frame.to))
        if frame.kind == .create || frame.kind == .create2 { write(code: frame.input) }
    }

    func step(_ step: TracedStep) {
        guard !budget.isExhausted, let frame = frames.last else { return }
        if let address = frame.codeAddress {
            var code = budget.reading { try step.journal.code(of: address) }
            if fork >= .prague, let delegate = code?.delegation {
                code = budget.reading { try step.journal.code(of: delegate) }
            }
            (code?.bytes ?? []).withUnsafeBytes { write(code: $0) }
        }
        if let open = frame.open { close(open, before: step) }
        guard reserve(Self.instructionBytes) else { return }
        json.beginInstruction(step, opcodes)
        frames[frames.count - 1].open = Instruction(
            opcode: step.instruction, gas: step.gas, reservoir: step.stateGas, memory: step.writtenMemory,
            store: step.instruction == 0x55 ? (step.operand(0), step.operand(1)) : nil)
    }

    func stepped(cost: StepCost, halt: Halt?) {
        guard !frames.isEmpty else { return }
        // This format has one kind of gas, so the cost includes the state gas that the reservoir hasn't covered.
        let stateGas = UInt64(clamping: cost.state)
        let reservoir: UInt64 = frames[frames.count - 1].open?.reservoir ?? 0
        frames[frames.count - 1].open?.cost = cost.execution + stateGas - min(stateGas, reservoir)
        frames[frames.count - 1].open?.hasFailed = halt != nil
    }

    func left(_ outcome: Outcome, gasUsed: UInt64) {
        defer { isInSelfDestruct = false }
        guard !isInSelfDestruct, !budget.isExhausted, let frame = frames.last else { return }
        if frame.codeAddress != nil { write(code: UnsafeRawBufferPointer(start: nil, count: 0)) }
        if let open = frame.open { close(open, before: nil) }
        frames.removeLast()
        json.endArray()
        json.endObject()
    }

    func text(of result: TransactionResult) -> [UInt8] {
        defer { json = JSONWriter(capacity: 0) }
        return json.bytes.isEmpty ? JSON.null.encoded : [UInt8](json.bytes)
    }

    /// Makes sure that the budget covers the text so far and `bytes` more.
    private func reserve(_ bytes: Int) -> Bool {
        let missing = max(0, json.bytes.count + bytes - reserved)
        reserved += missing
        return budget.reserve(missing)
    }

    private func write(code: UnsafeRawBufferPointer) {
        frames[frames.count - 1].codeAddress = nil
        guard reserve(32 + 2 * code.count) else { return }
        json.data("code", buffer: code)
        json.beginArray("ops")
    }

    /// Writes an instruction's effects, and closes its JSON object.
    ///
    /// - Parameter next: the frame's next step; nil if the instruction has ended the frame.
    private func close(_ instruction: Instruction, before next: TracedStep?) {
        let pushed = (next?.stack ?? UnsafeBufferPointer(start: nil, count: 0)).suffix(
            Self.pushCount(instruction.opcode))
        let memory = instruction.memory?.clamped(to: 0..<(next?.memory.count ?? 0)) ?? 0..<0
        guard reserve(Self.instructionBytes + 69 * pushed.count + 2 * memory.count) else { return }
        defer { json.endObject() }
        if !instruction.hasSubtrace { json.null("sub") }
        json.number("cost", instruction.cost)
        guard !instruction.hasFailed else { return json.null("ex") }
        json.beginObject("ex")
        // Despite its name, this is the remaining gas.
        json.number("used", next?.gas ?? instruction.gas - min(instruction.gas, instruction.cost))
        json.quantities("push", pushed)
        if let next, !memory.isEmpty {
            json.beginObject("mem")
            json.number("off", UInt64(memory.lowerBound))
            json.data("data", buffer: UnsafeRawBufferPointer(rebasing: next.memory[memory]))
            json.endObject()
        } else {
            json.null("mem")
        }
        if let store = instruction.store {
            json.beginObject("store")
            json.quantity("key", store.key)
            json.quantity("val", store.value)
            json.endObject()
        } else {
            json.null("store")
        }
        json.endObject()
    }

    /// The number of words that an instruction leaves on the stack. DUP and SWAP count all words that they span.
    private static func pushCount(_ opcode: UInt8) -> Int {
        switch opcode {
        // The copy instructions, POP, the stores, the jumps, JUMPDEST and the logs.
        case 0x37, 0x39, 0x3c, 0x3e, 0x5e, 0x50, 0x52, 0x53, 0x55, 0x5d, 0x56, 0x57, 0x5b, 0xa0...0xa4: 0
        case 0x80...0x9f: Int(opcode & 0x0f) + 2
        // The span of SWAPN and EXCHANGE depends on their immediate (EIP-8024), so they report the whole stack.
        case 0xe7, 0xe8: .max
        default: 1
        }
    }
}

extension TracedStep {
    /// A word of the stack, counted from the top; zero if it is missing, in which case the instruction fails.
    fileprivate func operand(_ index: Int) -> UInt256 { index < stack.count ? stack[stack.count - 1 - index] : .zero }

    /// The memory range that the instruction writes. As in Parity, MLOAD (0x51) reports the word that it reads.
    fileprivate var writtenMemory: Range<Int>? {
        let (offset, size): (UInt256, UInt256) =
            switch instruction {
            case 0x51, 0x52: (operand(0), 32)
            case 0x53: (operand(0), 1)
            case 0x37, 0x39, 0x3e, 0x5e: (operand(0), operand(2))
            case 0x3c: (operand(1), operand(3))
            case 0xf1, 0xf2: (operand(5), operand(6))
            case 0xf4, 0xfa: (operand(4), operand(5))
            default: (.zero, .zero)
            }
        guard let start = offset.uint64, let count = size.uint64, max(start, count) <= UInt32.max else { return nil }
        return Int(start)..<Int(start + count)
    }
}
