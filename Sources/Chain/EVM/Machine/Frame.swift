import StarlingPrimitives

/// The reason why an instruction aborts.
enum Stop: Error {
    /// An exceptional halt of the current call frame.
    case halted(Halt)
    /// The whole execution is aborted.
    case interrupted(Interruption)
}

/// The state that nearly every opcode changes. The dispatch loop works on a local copy, which stays in CPU registers.
struct Registers {
    /// The program counter.
    var counter: UnsafePointer<UInt8>
    /// The top of the stack, which grows upwards.
    var top: UnsafeMutablePointer<UInt256>
    var gas: UInt64
    var memory: UnsafeMutableRawPointer
    /// A multiple of 32.
    var memorySize: UInt64
}

/// A range in `SharedMemory`.
struct MemoryRange {
    var start = 0
    var count = 0
}

/// The parameters of a message call or contract creation. The `Int` fields are account indices in the journal.
struct Call {
    var kind = TracedFrame.Kind.call
    /// The result of CALLER.
    var caller = Address.zero
    /// The account that pays the value: the caller, except in a DELEGATECALL.
    var payer = 0
    /// The account in whose context the code runs: the result of ADDRESS.
    var address = Address.zero
    var account = 0
    /// The account whose code runs.
    var codeAddress = Address.zero
    var codeAccount = 0
    /// The result of CALLVALUE.
    var value = UInt256.zero
    /// Whether state changes are forbidden (EIP-214).
    var isStatic = false
    var input = MemoryRange()
    /// The range of the caller's memory that receives the return data.
    var output = MemoryRange()
    /// Whether the caller paid state gas for a new account (EIP-8037). It is refunded if the call fails.
    var hasPaidForAccount = false

    var isCreation: Bool { kind == .create || kind == .create2 }
}

/// A call frame, active or kept for reuse. There are at most 1,025, each with its own stack.
struct Frame {
    var registers: Registers
    /// The slot below the first word of the stack.
    let stackBase: UnsafeMutablePointer<UInt256>
    /// The frame of the caller.
    let parent: UnsafeMutablePointer<Frame>?
    /// The frame for a nested call; allocated on first use.
    var child: UnsafeMutablePointer<Frame>?
    var call = Call()
    /// The running code, retained to keep `codeMemory` valid.
    var code = ContractCode.empty
    var codeMemory = ContractCode.empty.memory
    var stateGas = StateGas()
    /// The offset of the frame's memory in `SharedMemory`.
    var memoryStart = 0
    var input = UnsafeRawBufferPointer(start: nil, count: 0)
    /// The journal checkpoint at entry.
    var checkpoint = 0
    /// The gas at entry.
    var gasLimit: UInt64 = 0
    /// The remaining gas below which the interpreter polls for cancellation; 0 if the run can't be cancelled.
    var pollThreshold: UInt64 = 0
    /// The gas retained by all calling frames; 0 if the run can't be cancelled.
    var ancestorGas: UInt64 = 0

    /// Allocates a frame and its stack.
    static func allocate(parent: FramePointer?) -> FramePointer {
        let stackBase = UnsafeMutablePointer<UInt256>.allocate(capacity: Instruction.stackLimit + 1)
        let registers = Registers(
            counter: ContractCode.empty.memory.start, top: stackBase, gas: 0,
            memory: UnsafeMutableRawPointer(stackBase),
            memorySize: 0)
        let frame = FramePointer.allocate(capacity: 1)
        frame.initialize(to: Frame(registers: registers, stackBase: stackBase, parent: parent))
        return frame
    }
}

typealias FramePointer = UnsafeMutablePointer<Frame>

extension UnsafeMutablePointer where Pointee == Frame {
    /// Frees the frame and its descendants.
    func free() {
        var next: FramePointer? = self
        while let frame = next {
            next = frame.pointee.child
            frame.pointee.stackBase.deallocate()
            frame.deinitialize(count: 1)
            frame.deallocate()
        }
    }

    /// Pops a word. The dispatch loop has already checked for underflow.
    @inline(__always)
    func pop() -> UInt256 {
        let word = pointee.registers.top.pointee
        pointee.registers.top -= 1
        return word
    }

    @inline(__always)
    func push(_ word: UInt256) {
        pointee.registers.top += 1
        pointee.registers.top.pointee = word
    }

    @inline(__always)
    func charge(_ gas: UInt64) throws(Stop) {
        let (rest, isShort) = pointee.registers.gas.subtractingReportingOverflow(gas)
        if isShort { throw .halted(.outOfGas) }
        pointee.registers.gas = rest
    }

    /// Charges state gas from the reservoir, and any remainder from execution gas (EIP-8037).
    func chargeState(_ gas: UInt64) throws(Stop) {
        if !pointee.stateGas.charge(gas, orFrom: &pointee.registers.gas) { throw .halted(.outOfGas) }
    }

    /// Halts in a static call (EIP-214).
    func requireWritable() throws(Stop) {
        if pointee.call.isStatic { throw .halted(.writeProtection) }
    }
}
