import StarlingPrimitives

/// Selects at compile time whether the dispatch loop reports each opcode to the tracer.
protocol TracingMode {
    static var isOn: Bool { get }
}

enum StepTracing: TracingMode { static let isOn = true }
enum NoStepTracing: TracingMode { static let isOn = false }

extension Interpreter {
    /// The dispatch loop. Runs until the top-level frame exits or a frame halts exceptionally.
    ///
    /// Opcodes that need only the stack, memory and code run inline, on a copy of the frame's registers. `perform`
    /// executes the others on the frame itself.
    func run<Mode: TracingMode>(_: Mode.Type) throws(Stop) {
        var frame = frame
        var registers = frame.pointee.registers
        var stackBase = frame.pointee.stackBase
        let instructions = instructions
        while true {
            if Mode.isOn {
                frame.pointee.registers = registers
                traceStep(frame)
            }
            let code = registers.counter.pointee
            let instruction = instructions[Int(code)]
            let surplus = UnsafeRawPointer(registers.top) - UnsafeRawPointer(stackBase) &- Int(instruction.inputBytes)
            guard UInt(bitPattern: surplus) <= UInt(instruction.maxSurplusBytes) else {
                throw .halted(instructions[Int(code)].stackFault(surplus: surplus))
            }
            let (gas, isShort) = registers.gas.subtractingReportingOverflow(UInt64(instruction.gas))
            guard !isShort else { throw .halted(.outOfGas) }
            registers.gas = gas
            registers.counter += 1

            switch instruction.operation {
            case .add: registers.replaceTwo { $0 &+ $1 }
            case .mul: registers.replaceTwo { $0 &* $1 }
            case .sub: registers.replaceTwo { $0 &- $1 }
            case .div: registers.replaceTwo { $0.quotient(by: $1) }
            case .sdiv: registers.replaceTwo { $0.quotientSigned(by: $1) }
            case .mod: registers.replaceTwo { $0.remainder(by: $1) }
            case .smod: registers.replaceTwo { $0.remainderSigned(by: $1) }
            case .addmod: registers.replaceThree { $0.adding($1, modulo: $2) }
            case .mulmod: registers.replaceThree { $0.multiplied(by: $1, modulo: $2) }
            case .signextend: registers.replaceTwo { $0 < 31 ? $1.extendingSign(fromBytes: Int($0.limbs.0) + 1) : $1 }

            case .lt: registers.replaceTwo { UInt256($0 < $1) }
            case .gt: registers.replaceTwo { UInt256($1 < $0) }
            case .slt: registers.replaceTwo { UInt256($0.isLessSigned(than: $1)) }
            case .sgt: registers.replaceTwo { UInt256($1.isLessSigned(than: $0)) }
            case .eq: registers.replaceTwo { UInt256($0 == $1) }
            case .iszero: registers.top.pointee = UInt256(registers.top.pointee.isZero)
            case .and: registers.replaceTwo { $0 & $1 }
            case .or: registers.replaceTwo { $0 | $1 }
            case .xor: registers.replaceTwo { $0 ^ $1 }
            case .not: registers.top.pointee = ~registers.top.pointee
            case .byte: registers.replaceTwo { $0 < 32 ? $1 >> (248 - 8 * Int($0.limbs.0)) & 0xff : .zero }
            case .shl: registers.replaceTwo { $0 < 256 ? $1 << Int($0.limbs.0) : .zero }
            case .shr: registers.replaceTwo { $0 < 256 ? $1 >> Int($0.limbs.0) : .zero }
            case .sar: registers.replaceTwo { $1.shiftedRightSigned(by: $0 < 256 ? Int($0.limbs.0) : 256) }
            case .clz: registers.top.pointee = UInt256(UInt64(256 - registers.top.pointee.bitWidth))

            case .address: registers.push(UInt256(frame.pointee.call.address))
            case .caller: registers.push(UInt256(frame.pointee.call.caller))
            case .callvalue: registers.push(frame.pointee.call.value)
            case .calldatasize: registers.push(UInt256(UInt64(frame.pointee.input.count)))
            case .codesize: registers.push(UInt256(UInt64(frame.pointee.codeMemory.count)))
            case .pc: registers.push(UInt256(UInt64(registers.counter - frame.pointee.codeMemory.start - 1)))
            case .msize: registers.push(UInt256(registers.memorySize))
            case .gas: registers.push(UInt256(registers.gas))

            case .pop: registers.top -= 1
            case .push0: registers.push(.zero)
            case .push1:
                registers.push(UInt256(UInt64(registers.counter.pointee)))
                registers.counter += 1
            case .pushWord: registers.pushWord(count: Int(code) - 0x5f)
            case .push: registers.push(count: Int(code) - 0x5f)
            case .dup: registers.push(registers.top[0x80 - Int(code)])
            case .swap:
                let other = registers.top + (0x8f - Int(code))
                (registers.top.pointee, other.pointee) = (other.pointee, registers.top.pointee)

            case .calldataload where frame.pointee.input.hasWord(at: registers.top.pointee):
                let input = frame.pointee.input.baseAddress.unsafelyUnwrapped
                registers.top.pointee = UInt256(loading: input + Int(registers.top.pointee.limbs.0))
            case .mload where registers.hasMemory(32):
                registers.top.pointee = registers.load(registers.top.pointee.limbs.0)
            case .mstore where registers.hasMemory(32):
                registers.store(registers.top[-1], registers.top.pointee.limbs.0)
                registers.top -= 2

            case .jumpdest: break
            case .jump, .jumpi:
                let target = registers.top.pointee
                let isTaken = instruction.operation == .jump || !registers.top[-1].isZero
                registers.top -= instruction.operation == .jump ? 1 : 2
                guard isTaken else { break }
                if _slowPath(!frame.pointee.codeMemory.isJumpDestination(target)) {
                    frame.pointee.codeMemory = frame.pointee.code.analysed()
                    guard frame.pointee.codeMemory.isJumpDestination(target) else { throw .halted(.invalidJump) }
                }
                registers.counter = frame.pointee.codeMemory.start + Int(target.limbs.0)
                if _slowPath(registers.gas < frame.pointee.pollThreshold) { try poll(frame, gas: registers.gas) }

            default:
                frame.pointee.registers = registers
                try perform(instruction.operation, code, frame)
                guard depth > 0 else { return }
                frame = self.frame
                registers = frame.pointee.registers
                stackBase = frame.pointee.stackBase
            }
        }
    }
}

extension UInt256 {
    /// 1 or 0.
    @inline(__always)
    init(_ isTrue: Bool) { self.init(isTrue ? 1 as UInt64 : 0) }
}

// Stack and memory operations of the dispatch loop.
extension Registers {
    /// Replaces the top two stack words with the result. The first argument is the top.
    @inline(__always)
    mutating func replaceTwo(_ compute: (UInt256, UInt256) -> UInt256) {
        top[-1] = compute(top[0], top[-1])
        top -= 1
    }

    @inline(__always)
    mutating func replaceThree(_ compute: (UInt256, UInt256, UInt256) -> UInt256) {
        top[-2] = compute(top[0], top[-1], top[-2])
        top -= 2
    }

    @inline(__always)
    mutating func push(_ word: UInt256) {
        top += 1
        top.pointee = word
    }

    /// Pushes the next 1 ... 8 bytes of the code.
    @inline(__always)
    mutating func pushWord(count: Int) {
        let bytes = UnsafeRawPointer(counter).loadUnaligned(as: UInt64.self).bigEndian
        push(UInt256(bytes &>> UInt64(truncatingIfNeeded: 64 - 8 * count)))
        counter += count
    }

    /// Pushes the next 1 ... 32 bytes of the code.
    @inline(__always)
    mutating func push(count: Int) {
        push(UInt256(loading: UnsafeRawPointer(counter)) >> (256 - 8 * count))
        counter += count
    }

    /// Whether `count` bytes are within the current memory size, at the offset on top of the stack.
    @inline(__always)
    func hasMemory(_ count: UInt64) -> Bool {
        let offset = top.pointee.limbs
        return offset.1 | offset.2 | offset.3 == 0 && offset.0 < memorySize && memorySize &- offset.0 >= count
    }

    @inline(__always)
    func load(_ offset: UInt64) -> UInt256 { UInt256(loading: memory + Int(truncatingIfNeeded: offset)) }

    @inline(__always)
    func store(_ word: UInt256, _ offset: UInt64) { word.store(at: memory + Int(truncatingIfNeeded: offset)) }
}

extension UnsafeRawBufferPointer {
    /// Whether 32 bytes at the offset are within bounds.
    @inline(__always)
    fileprivate func hasWord(at offset: UInt256) -> Bool {
        let limbs = offset.limbs
        return limbs.1 | limbs.2 | limbs.3 == 0 && limbs.0 < UInt64(count) && UInt64(count) &- limbs.0 >= 32
    }
}

extension UInt256 {
    /// Loads 32 big-endian bytes.
    @inline(__always)
    init(loading bytes: UnsafeRawPointer) {
        func limb(_ offset: Int) -> UInt64 { bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self).bigEndian }
        self.init(limbs: (limb(24), limb(16), limb(8), limb(0)))
    }

    /// Stores 32 big-endian bytes.
    @inline(__always)
    func store(at pointer: UnsafeMutableRawPointer) {
        pointer.storeBytes(of: limbs.3.bigEndian, as: UInt64.self)
        pointer.storeBytes(of: limbs.2.bigEndian, toByteOffset: 8, as: UInt64.self)
        pointer.storeBytes(of: limbs.1.bigEndian, toByteOffset: 16, as: UInt64.self)
        pointer.storeBytes(of: limbs.0.bigEndian, toByteOffset: 24, as: UInt64.self)
    }
}
