import Chain
import Primitives

/// Runs one message. Its frames are on a stack of our own, so that the depth of calls needs no stack of the process.
final class Interpreter {
    let environment: Environment
    let journal: Journal
    let tracer: (any Tracer)?
    let isOver: (() -> Bool)?
    private let guaranteedGas: UInt64
    /// The remaining gas of all frames from which on the run may be cancelled.
    private(set) var cancellableGas: UInt64 = .max
    let maxPrecompileGas: UInt64
    let costs: Costs
    let instructions: UnsafePointer<Instruction>

    /// The lowest frame, once there was one. Those above it are kept for further calls.
    private var bottom: FramePointer?
    private var top: FramePointer?
    /// The number of frames that are running.
    private(set) var depth = 0
    /// The memory of the running frames, one after the other. The message's input is before them.
    let memory = SharedMemory()
    /// What the last call has returned.
    let returnData = ReturnData()
    /// The result of the message.
    var outcome: Outcome?
    /// The gas before the last instruction and the constant part of its cost, until the tracer knows what it has cost.
    var lastStep: (gas: UInt64, cost: UInt64)?

    /// The gas between two polls of `isOver`, about a millisecond. Gas is the one measure that every kind of work counts toward.
    static let gasPerPoll: UInt64 = 100_000

    init(_ machine: Machine) {
        environment = machine.environment
        journal = machine.journal
        tracer = machine.tracer
        (isOver, maxPrecompileGas) = (machine.isOver, machine.maxPrecompileGas)
        guaranteedGas = machine.guaranteedGas
        costs = Costs(at: environment.fork, hasFirstNetStores: environment.hasFirstNetStores)
        instructions = InstructionSet.at(environment.fork)
    }

    deinit { bottom?.free() }

    var fork: Fork { environment.fork }

    /// The frame that runs. There must be one.
    var frame: FramePointer { top.unsafelyUnwrapped }

    func run(_ message: Message) throws(Interruption) -> Outcome {
        if guaranteedGas > 0 { cancellableGas = message.gas - min(message.gas, guaranteedGas) }
        do throws(Stop) { try begin(message) } catch { try giveUp(error) }
        while depth > 0 {
            do throws(Stop) {
                if let tracer, tracer.watchesSteps { try run(Watched.self) } else { try run(Unwatched.self) }
            } catch {
                guard case .halted(let halt) = error else { return try giveUp(error) }
                if let tracer, tracer.watchesSteps { watchEnd(tracer, halt) }
                do throws(Stop) { try end(.halted(halt)) } catch { try giveUp(error) }
            }
        }
        guard let outcome else { preconditionFailure("a message that has neither a frame nor an outcome") }
        return outcome
    }

    @discardableResult
    private func giveUp(_ stop: Stop) throws(Interruption) -> Outcome {
        guard case .interrupted(let reason) = stop else { preconditionFailure("only a frame can be halted") }
        throw reason
    }

    /// Throws if the run is cancelled, and otherwise schedules the frame's next poll.
    ///
    /// - Parameter gas: the frame's remaining gas.
    @inline(never)
    func poll(_ frame: FramePointer, gas: UInt64) throws(Stop) {
        if let isOver, frame.pointee.gasBelow &+ gas <= cancellableGas, isOver() { throw .interrupted(.cancelled) }
        frame.pointee.pollThreshold = gas - min(gas, Self.gasPerPoll)
    }

    /// The gas that the running frames keep during a call.
    var callersGas: UInt64 { top.map { $0.pointee.gasBelow &+ $0.pointee.registers.gas } ?? 0 }

    /// Adds a frame above the running one.
    func push(_ call: Call, _ code: ContractCode, gas: UInt64, _ stateGas: StateGas, checkpoint: Int) throws(Stop) {
        let frame = makeFrame()
        // Each frame starts a new interval, so nested calls would otherwise never reach a poll.
        if isOver != nil {
            frame.pointee.gasBelow = callersGas
            try poll(frame, gas: gas)
        }
        let memoryStart =
            top.map { $0.pointee.memoryStart + Int($0.pointee.registers.memorySize) } ?? call.input.count
        frame.pointee.registers = Registers(
            counter: code.memory.start, top: frame.pointee.floor, gas: gas, memory: memory.start + memoryStart,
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

    /// Room for a frame above the running one.
    private func makeFrame() -> FramePointer {
        guard let top else {
            let frame = bottom ?? Frame.allocate(above: nil)
            bottom = frame
            return frame
        }
        let frame = top.pointee.above ?? Frame.allocate(above: top)
        top.pointee.above = frame
        return frame
    }

    /// Removes the running frame. The one below it runs on.
    func pop() {
        depth -= 1
        top = frame.pointee.below
        if let top { place(top) }
    }

    /// Finds a frame's memory and input again, after the memory may have moved.
    func place(_ frame: FramePointer) {
        frame.pointee.registers.memory = memory.start + frame.pointee.memoryStart
        frame.pointee.input = memory[frame.pointee.call.input]
    }
}

/// The memory of all running frames.
final class SharedMemory {
    private(set) var start = UnsafeMutableRawPointer.allocate(byteCount: 4096, alignment: 32)
    private var capacity = 4096

    /// More costs more gas than any chain has in a block: a limit so that a machine without a limit of gas fails alike.
    static let limit = 1 << 32

    deinit { start.deallocate() }

    subscript(range: MemoryRange) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(start: start + range.start, count: range.count)
    }

    /// Makes room for `count` bytes, of which the first `used` are kept.
    ///
    /// - Returns: false beyond the limit.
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

/// What the last call has returned.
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
