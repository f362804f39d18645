import Primitives

/// Whether a tracer is told of each instruction. The loop is compiled once for either answer.
protocol Watching {
    static var isOn: Bool { get }
}

enum Watched: Watching { static let isOn = true }
enum Unwatched: Watching { static let isOn = false }

extension Interpreter {
    /// Runs the frames until none is left, or one has failed.
    ///
    /// What needs no more than stack, memory and code is done here, on a copy of the frame's registers; `perform` does the rest on
    /// the frame.
    func run<Watch: Watching>(_: Watch.Type) throws(Stop) {
        var frame = frame
        var now = frame.pointee.registers
        var floor = frame.pointee.floor
        let instructions = instructions
        while true {
            if Watch.isOn {
                frame.pointee.registers = now
                watch(frame)
            }
            let code = now.counter.pointee
            let instruction = instructions[Int(code)]
            let below = UnsafeRawPointer(now.top) - UnsafeRawPointer(floor) &- Int(instruction.taken)
            guard UInt(bitPattern: below) <= UInt(instruction.room) else {
                throw .halted(instructions[Int(code)].stackFault(below: below))
            }
            let (gas, isShort) = now.gas.subtractingReportingOverflow(UInt64(instruction.gas))
            guard !isShort else { throw .halted(.outOfGas) }
            now.gas = gas
            now.counter += 1

            switch instruction.operation {
            case .add: now.replaceTwo { $0 &+ $1 }
            case .mul: now.replaceTwo { $0 &* $1 }
            case .sub: now.replaceTwo { $0 &- $1 }
            case .div: now.replaceTwo { $0.quotient(by: $1) }
            case .sdiv: now.replaceTwo { $0.quotientSigned(by: $1) }
            case .mod: now.replaceTwo { $0.remainder(by: $1) }
            case .smod: now.replaceTwo { $0.remainderSigned(by: $1) }
            case .addmod: now.replaceThree { $0.adding($1, modulo: $2) }
            case .mulmod: now.replaceThree { $0.multiplied(by: $1, modulo: $2) }
            case .signextend: now.replaceTwo { $0 < 31 ? $1.extendingSign(fromBytes: Int($0.limbs.0) + 1) : $1 }

            case .lt: now.replaceTwo { UInt256($0 < $1) }
            case .gt: now.replaceTwo { UInt256($1 < $0) }
            case .slt: now.replaceTwo { UInt256($0.isLessSigned(than: $1)) }
            case .sgt: now.replaceTwo { UInt256($1.isLessSigned(than: $0)) }
            case .eq: now.replaceTwo { UInt256($0 == $1) }
            case .iszero: now.top.pointee = UInt256(now.top.pointee.isZero)
            case .and: now.replaceTwo { $0 & $1 }
            case .or: now.replaceTwo { $0 | $1 }
            case .xor: now.replaceTwo { $0 ^ $1 }
            case .not: now.top.pointee = ~now.top.pointee
            case .byte: now.replaceTwo { $0 < 32 ? $1 >> (248 - 8 * Int($0.limbs.0)) & 0xff : .zero }
            case .shl: now.replaceTwo { $0 < 256 ? $1 << Int($0.limbs.0) : .zero }
            case .shr: now.replaceTwo { $0 < 256 ? $1 >> Int($0.limbs.0) : .zero }
            case .sar: now.replaceTwo { $1.shiftedRightSigned(by: $0 < 256 ? Int($0.limbs.0) : 256) }
            case .clz: now.top.pointee = UInt256(UInt64(256 - now.top.pointee.bitWidth))

            case .address: now.push(UInt256(frame.pointee.call.address))
            case .caller: now.push(UInt256(frame.pointee.call.caller))
            case .callvalue: now.push(frame.pointee.call.value)
            case .calldatasize: now.push(UInt256(UInt64(frame.pointee.input.count)))
            case .codesize: now.push(UInt256(UInt64(frame.pointee.codeMemory.count)))
            case .pc: now.push(UInt256(UInt64(now.counter - frame.pointee.codeMemory.start - 1)))
            case .msize: now.push(UInt256(now.memorySize))
            case .gas: now.push(UInt256(now.gas))

            case .pop: now.top -= 1
            case .push0: now.push(.zero)
            case .push1:
                now.push(UInt256(UInt64(now.counter.pointee)))
                now.counter += 1
            case .pushWord: now.pushWord(count: Int(code) - 0x5f)
            case .push: now.push(count: Int(code) - 0x5f)
            case .dup: now.push(now.top[0x80 - Int(code)])
            case .swap:
                let other = now.top + (0x8f - Int(code))
                (now.top.pointee, other.pointee) = (other.pointee, now.top.pointee)

            case .calldataload where frame.pointee.input.hasWord(at: now.top.pointee):
                let input = frame.pointee.input.baseAddress.unsafelyUnwrapped
                now.top.pointee = UInt256(loading: input + Int(now.top.pointee.limbs.0))
            case .mload where now.hasMemory(32): now.top.pointee = now.load(now.top.pointee.limbs.0)
            case .mstore where now.hasMemory(32):
                now.store(now.top[-1], now.top.pointee.limbs.0)
                now.top -= 2

            case .jumpdest: break
            case .jump, .jumpi:
                let target = now.top.pointee
                let isTaken = instruction.operation == .jump || !now.top[-1].isZero
                now.top -= instruction.operation == .jump ? 1 : 2
                guard isTaken else { break }
                guard frame.pointee.codeMemory.isJumpDestination(target) else { throw .halted(.invalidJump) }
                now.counter = frame.pointee.codeMemory.start + Int(target.limbs.0)
                if _slowPath(now.gas < frame.pointee.pollThreshold) { try poll(frame, gas: now.gas) }

            default:
                frame.pointee.registers = now
                try perform(instruction.operation, code, frame)
                guard depth > 0 else { return }
                frame = self.frame
                now = frame.pointee.registers
                floor = frame.pointee.floor
            }
        }
    }
}

extension UInt256 {
    /// 1 or 0.
    @inline(__always)
    init(_ isTrue: Bool) { self.init(isTrue ? 1 as UInt64 : 0) }
}

// What the loop does with its copy of the registers.
extension Registers {
    /// Replaces the two words on the top of the stack; the first argument is the top.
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

    /// Whether the memory has a number of bytes from the place on that is the top of the stack.
    @inline(__always)
    func hasMemory(_ count: UInt64) -> Bool {
        let place = top.pointee.limbs
        return place.1 | place.2 | place.3 == 0 && place.0 < memorySize && memorySize &- place.0 >= count
    }

    @inline(__always)
    func load(_ place: UInt64) -> UInt256 { UInt256(loading: memory + Int(truncatingIfNeeded: place)) }

    @inline(__always)
    func store(_ word: UInt256, _ place: UInt64) { word.store(at: memory + Int(truncatingIfNeeded: place)) }
}

extension UnsafeRawBufferPointer {
    /// Whether there are 32 bytes from a place on.
    @inline(__always)
    fileprivate func hasWord(at place: UInt256) -> Bool {
        let limbs = place.limbs
        return limbs.1 | limbs.2 | limbs.3 == 0 && limbs.0 < UInt64(count) && UInt64(count) &- limbs.0 >= 32
    }
}

extension UInt256 {
    /// The number whose 32 bytes are at a place, the most significant first.
    @inline(__always)
    init(loading bytes: UnsafeRawPointer) {
        func limb(_ offset: Int) -> UInt64 { bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self).bigEndian }
        self.init(limbs: (limb(24), limb(16), limb(8), limb(0)))
    }

    /// Writes the 32 bytes, the most significant first.
    @inline(__always)
    func store(at place: UnsafeMutableRawPointer) {
        place.storeBytes(of: limbs.3.bigEndian, as: UInt64.self)
        place.storeBytes(of: limbs.2.bigEndian, toByteOffset: 8, as: UInt64.self)
        place.storeBytes(of: limbs.1.bigEndian, toByteOffset: 16, as: UInt64.self)
        place.storeBytes(of: limbs.0.bigEndian, toByteOffset: 24, as: UInt64.self)
    }
}
