import Primitives

/// Why the interpreter leaves an instruction.
enum Stop: Error {
    /// The frame has failed.
    case halted(Halt)
    /// The whole run is given up.
    case interrupted(Interruption)
}

/// What nearly every instruction changes. The interpreter's loop has a copy of its own, which stays in the processor's registers.
struct Registers {
    /// The next instruction.
    var counter: UnsafePointer<UInt8>
    /// The top of the stack, which grows upwards.
    var top: UnsafeMutablePointer<UInt256>
    var gas: UInt64
    var memory: UnsafeMutableRawPointer
    /// A multiple of 32.
    var memorySize: UInt64
}

/// A part of the memory that all frames share.
struct MemoryRange {
    var start = 0
    var count = 0
}

/// A call or creation. Accounts are known by their places in the journal, too.
struct Call {
    var kind = TracedFrame.Kind.call
    /// What CALLER gives.
    var caller = Address.zero
    /// Who pays the value: the caller, unless it is a DELEGATECALL.
    var payer = 0
    /// The account that is used: what ADDRESS gives.
    var address = Address.zero
    var account = 0
    /// The account whose code runs.
    var codeAddress = Address.zero
    var codeAccount = 0
    /// What CALLVALUE gives.
    var value = UInt256.zero
    /// Whether the state mustn't change (EIP-214).
    var isStatic = false
    var input = MemoryRange()
    /// Where the caller wants the output.
    var output = MemoryRange()
    /// Whether the caller has paid for the growth of the state by a new account (EIP-8037), which it gets back if the call fails.
    var hasPaidForAccount = false

    var isCreation: Bool { kind == .create || kind == .create2 }
}

/// A call that is running, or room for one. There are at most 1,025, each with a stack of its own.
struct Frame {
    var registers: Registers
    /// The place below the first word of the stack.
    let floor: UnsafeMutablePointer<UInt256>
    /// The frame of the caller.
    let below: UnsafeMutablePointer<Frame>?
    /// Room for the next call, once there was one.
    var above: UnsafeMutablePointer<Frame>?
    var call = Call()
    /// What runs. It is kept for `codeMemory`.
    var code = ContractCode.empty
    var codeMemory = ContractCode.empty.memory
    var stateGas = StateGas()
    /// Where the frame's memory begins in the memory that all share.
    var memoryStart = 0
    var input = UnsafeRawBufferPointer(start: nil, count: 0)
    /// Where the journal was at the beginning.
    var checkpoint = 0
    /// The gas at the beginning.
    var gasLimit: UInt64 = 0
    /// The remaining gas below which the interpreter polls for cancellation; 0 if the run can't be cancelled.
    var pollThreshold: UInt64 = 0
    /// The gas that the frames below have kept; 0 if the run can't be cancelled.
    var gasBelow: UInt64 = 0

    /// Room for a frame above another one.
    static func allocate(above below: FramePointer?) -> FramePointer {
        let floor = UnsafeMutablePointer<UInt256>.allocate(capacity: Instruction.stackLimit + 1)
        let registers = Registers(
            counter: ContractCode.empty.memory.start, top: floor, gas: 0, memory: UnsafeMutableRawPointer(floor),
            memorySize: 0)
        let frame = FramePointer.allocate(capacity: 1)
        frame.initialize(to: Frame(registers: registers, floor: floor, below: below))
        return frame
    }
}

typealias FramePointer = UnsafeMutablePointer<Frame>

extension UnsafeMutablePointer where Pointee == Frame {
    /// Frees the frame and those above it.
    func free() {
        var next: FramePointer? = self
        while let frame = next {
            next = frame.pointee.above
            frame.pointee.floor.deallocate()
            frame.deinitialize(count: 1)
            frame.deallocate()
        }
    }

    /// Removes the top of the stack. The table of instructions has made sure that there is one.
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

    /// Takes gas for the growth of the state: from what is there for that, and else from the other gas (EIP-8037).
    func chargeState(_ gas: UInt64) throws(Stop) {
        if !pointee.stateGas.charge(gas, orFrom: &pointee.registers.gas) { throw .halted(.outOfGas) }
    }

    /// A frame that mustn't change the state fails (EIP-214).
    func requireWritable() throws(Stop) {
        if pointee.call.isStatic { throw .halted(.writeProtection) }
    }
}
