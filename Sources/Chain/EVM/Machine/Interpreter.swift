import StarlingBlocks

/// Executes one message. Call frames are on the heap, so call depth uses no native stack.
final class Interpreter {
    let environment: Environment
    let journal: Journal
    let tracer: (any Tracer)?
    let isOver: (() -> Bool)?
    private let guaranteedGas: UInt64
    /// The run may be cancelled once the remaining gas of all frames is at or below this value.
    private(set) var cancellableGas: UInt64 = .max
    let maxPrecompileGas: UInt64
    let precompileCache: (any PrecompileCache)?
    let costs: Costs
    let instructions: UnsafePointer<Instruction>

    /// The top-level frame, allocated on first use. Its descendants are kept for reuse.
    private var bottom: FramePointer?
    private var top: FramePointer?
    /// The number of active frames.
    private(set) var depth = 0
    /// The message's input, followed by the memory of each active frame.
    let memory = SharedMemory()
    let returnData = ReturnData()
    /// The result of the message.
    var outcome: Outcome?
    /// The gas before the last opcode. Kept until its cost is reported to the tracer.
    var lastStep: (gas: UInt64, stateGas: StateGas)?

    /// The gas between two polls of `isOver`, about a millisecond. Gas is the one measure that every kind of work counts toward.
    static let gasPerPoll: UInt64 = 100_000

    init(_ machine: Machine) {
        environment = machine.environment
        journal = machine.journal
        tracer = machine.tracer
        (isOver, maxPrecompileGas) = (machine.isOver, machine.maxPrecompileGas)
        (guaranteedGas, precompileCache) = (machine.guaranteedGas, machine.precompileCache)
        costs = Costs(at: environment.fork, hasFirstNetStores: environment.hasFirstNetStores)
        instructions = InstructionSet.at(environment.fork)
    }

    deinit { bottom?.free() }

    var fork: Fork { environment.fork }

    /// The current frame, which must exist.
    var frame: FramePointer { top.unsafelyUnwrapped }

    func run(_ message: Message) throws(Interruption) -> Outcome {
        if guaranteedGas > 0 { cancellableGas = message.gas - min(message.gas, guaranteedGas) }
        do throws(Stop) { try begin(message) } catch { try rethrowInterruption(error) }
        while depth > 0 {
            do throws(Stop) {
                if let tracer, tracer.watchesSteps { try run(StepTracing.self) } else { try run(NoStepTracing.self) }
            } catch {
                guard case .halted(let halt) = error else { return try rethrowInterruption(error) }
                if let tracer, tracer.watchesSteps { traceHalt(tracer, halt) }
                do throws(Stop) { try end(.halted(halt)) } catch { try rethrowInterruption(error) }
            }
        }
        guard let outcome else { preconditionFailure("a message that has neither a frame nor an outcome") }
        return outcome
    }

    @discardableResult
    private func rethrowInterruption(_ stop: Stop) throws(Interruption) -> Outcome {
        guard case .interrupted(let reason) = stop else { preconditionFailure("only a frame can be halted") }
        throw reason
    }

    /// Throws if the run is cancelled, and otherwise schedules the frame's next poll.
    ///
    /// - Parameter gas: the frame's remaining gas.
    @inline(never)
    func poll(_ frame: FramePointer, gas: UInt64) throws(Stop) {
        if let isOver, frame.pointee.ancestorGas &+ gas <= cancellableGas, isOver() { throw .interrupted(.cancelled) }
        frame.pointee.pollThreshold = gas - min(gas, Self.gasPerPoll)
    }

    /// The gas that the active frames retain during a call.
    var callersGas: UInt64 { top.map { $0.pointee.ancestorGas &+ $0.pointee.registers.gas } ?? 0 }

    /// Enters a new call frame.
    func push(_ call: Call, _ code: ContractCode, gas: UInt64, _ stateGas: StateGas, checkpoint: Int) throws(Stop) {
        let frame = makeFrame()
        // Each frame starts a new interval, so nested calls would otherwise never reach a poll.
        if isOver != nil {
            frame.pointee.ancestorGas = callersGas
            try poll(frame, gas: gas)
        }
        let memoryStart =
            top.map { $0.pointee.memoryStart + Int($0.pointee.registers.memorySize) } ?? call.input.count
        frame.pointee.registers = Registers(
            counter: code.memory.start, top: frame.pointee.stackBase, gas: gas, memory: memory.start + memoryStart,
            memorySize: 0)
        frame.pointee.call = call
        frame.pointee.code = code
        frame.pointee.codeMemory = code.memory
        frame.pointee.stateGas = stateGas
        frame.pointee.memoryStart = memoryStart
        frame.pointee.input = memory[call.input]
        frame.pointee.checkpoint = checkpoint
        frame.pointee.gasLimit = gas
        top = frame
        depth += 1
    }

    /// Returns the frame for the next call, allocating it on first use.
    private func makeFrame() -> FramePointer {
        guard let top else {
            let frame = bottom ?? Frame.allocate(parent: nil)
            bottom = frame
            return frame
        }
        let frame = top.pointee.child ?? Frame.allocate(parent: top)
        top.pointee.child = frame
        return frame
    }

    /// Leaves the current frame, and resumes its caller.
    func pop() {
        depth -= 1
        top = frame.pointee.parent
        if let top { refreshPointers(top) }
    }

    /// Recomputes a frame's memory and calldata pointers, because the shared memory may have been reallocated.
    func refreshPointers(_ frame: FramePointer) {
        frame.pointee.registers.memory = memory.start + frame.pointee.memoryStart
        frame.pointee.input = memory[frame.pointee.call.input]
    }
}

/// One buffer for the memory of all active frames.
final class SharedMemory {
    private(set) var start = UnsafeMutableRawPointer.allocate(byteCount: 4096, alignment: 32)
    private var capacity = 4096

    /// More memory costs more gas than any chain's block gas limit. With this cap, a run with unlimited gas fails the
    /// same way.
    static let limit = 1 << 32
    /// The most that a cancellable run may use, because no poll interrupts an expansion. Since EIP-150, 200 million gas buys a third of it.
    static let maxCancellable: Int = 256 << 20

    deinit { start.deallocate() }

    subscript(range: MemoryRange) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: start + range.start, count: range.count)
    }

    /// Ensures capacity for `count` bytes, preserving the first `used`.
    ///
    /// - Returns: false if `count` exceeds `limit`.
    func reserve(_ count: Int, used: Int) -> Bool {
        guard count > capacity else { return true }
        guard count <= Self.limit else { return false }
        let larger = max(count, 2 * capacity)
        let new = UnsafeMutableRawPointer.allocate(byteCount: larger, alignment: 32)
        new.copyMemory(from: start, byteCount: used)
        start.deallocate()
        start = new
        capacity = larger
        return true
    }
}

/// The return data of the last call (EIP-211).
final class ReturnData {
    private var start = UnsafeMutableRawPointer.allocate(byteCount: 256, alignment: 32)
    private(set) var count = 0
    private var capacity = 256

    deinit { start.deallocate() }

    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: start, count: count) }

    func clear() { count = 0 }

    func replace(with bytes: UnsafeRawBufferPointer) {
        if bytes.count > capacity {
            start.deallocate()
            capacity = 2 * bytes.count
            start = .allocate(byteCount: capacity, alignment: 32)
        }
        start.copyMemory(from: bytes)
        count = bytes.count
    }
}
