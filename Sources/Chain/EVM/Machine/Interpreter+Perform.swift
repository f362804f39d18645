import StarlingEthCrypto
import StarlingPrimitives

extension Interpreter {
    /// Executes an opcode that the dispatch loop doesn't inline. Its constant gas is already charged, and the program
    /// counter is past it.
    func perform(_ operation: Operation, _ code: UInt8, _ frame: FramePointer) throws(Stop) {
        let gas: UInt64 = frame.pointee.registers.gas
        if _slowPath(gas < frame.pointee.pollThreshold) { try poll(frame, gas: gas) }
        switch operation {
        case .stop: try end(.returned, emptyOutput)
        case .return: try end(.returned, popOutput(frame))
        case .revert: try end(.reverted, popOutput(frame))
        case .call: try call(.call, frame)
        case .callcode: try call(.callCode, frame)
        case .delegatecall: try call(.delegateCall, frame)
        case .staticcall: try call(.staticCall, frame)
        case .create: try create(.create, frame)
        case .create2: try create(.create2, frame)
        case .selfdestruct: try selfDestruct(frame)

        case .mload, .mstore, .mstore8, .mcopy, .keccak256, .exp: try compute(operation, frame)
        case .calldataload, .calldatacopy, .codecopy, .extcodecopy, .returndatacopy: try copy(operation, frame)
        case .balance, .selfbalance, .extcodesize, .extcodehash: try readAccount(operation, frame)
        case .sload, .sstore, .tload, .tstore: try accessStorage(operation, frame)
        case .log: try log(topics: Int(code) - 0xa0, frame)
        case .dupn, .swapn, .exchange: try accessDeepStack(operation, frame)
        case .blockhash: frame.push(try blockHash(frame.pop()))
        case .blobhash:
            let index = frame.pop().uint64 ?? .max
            let hashes = environment.blobHashes
            frame.push(index < UInt64(hashes.count) ? UInt256(bigEndian: hashes[Int(index)]) : .zero)
        case .returndatasize: frame.push(UInt256(UInt64(returnData.count)))
        default:
            guard let word = contextValue(operation) else { throw .halted(.invalidInstruction(code)) }
            frame.push(word)
        }
    }

    private var emptyOutput: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: nil, count: 0) }

    private func popOutput(_ frame: FramePointer) throws(Stop) -> UnsafeRawBufferPointer {
        let (offset, size) = (frame.pop(), frame.pop())
        return memory[try expand(frame, offset, size)]
    }

    /// Returns the value of a block or transaction context opcode; nil for any other opcode.
    private func contextValue(_ operation: Operation) -> UInt256? {
        switch operation {
        case .origin: UInt256(environment.origin)
        case .gasprice: environment.gasPrice
        case .coinbase: UInt256(environment.author)
        case .timestamp: UInt256(environment.timestamp)
        case .number: UInt256(environment.number)
        case .prevrandao: environment.difficulty
        case .gaslimit: UInt256(environment.gasLimit)
        case .chainid: UInt256(environment.chainID)
        case .basefee: environment.baseFee
        case .blobbasefee: environment.blobBaseFee
        case .slotnum: UInt256(environment.slotNumber)
        default: nil
        }
    }

    private func blockHash(_ number: UInt256) throws(Stop) -> UInt256 {
        let current = environment.number
        guard let number = number.uint64, number < current, current - number <= 256 else { return .zero }
        do { return UInt256(bigEndian: try journal.source.blockHash(number)) } catch { throw .interrupted(error) }
    }

    private func compute(_ operation: Operation, _ frame: FramePointer) throws(Stop) {
        let first = frame.pop()
        switch operation {
        case .mload:
            let range = try expand(frame, first, 32)
            frame.push(UInt256(loading: memory.start + range.start))
        case .mstore:
            let range = try expand(frame, first, 32)
            frame.pop().store(at: memory.start + range.start)
        case .mstore8:
            let range = try expand(frame, first, 1)
            let byte = UInt8(truncatingIfNeeded: frame.pop().limbs.0)
            memory.start.storeBytes(of: byte, toByteOffset: range.start, as: UInt8.self)
        case .mcopy:
            let (from, size) = (frame.pop(), frame.pop())
            try frame.charge(words(size) * 3)
            let source = try expand(frame, from, size)
            let target = try expand(frame, first, size)
            memory.start.copyWithin(from: source.start, to: target.start, count: target.count)
        case .keccak256:
            let size = frame.pop()
            try frame.charge(words(size) * 6)
            frame.push(UInt256(bigEndian: Keccak256.hash(memory[try expand(frame, first, size)])))
        default:  // EXP
            let exponent = frame.pop()
            try frame.charge(costs.exponentByte * UInt64((exponent.bitWidth + 7) / 8))
            frame.push(first.raised(to: exponent))
        }
    }

    private func copy(_ operation: Operation, _ frame: FramePointer) throws(Stop) {
        if operation == .calldataload {
            let offset = frame.pop()
            var word = UInt256.zero
            withUnsafeMutableBytes(of: &word) { $0.fill(from: frame.pointee.input, at: offset) }
            return frame.push(UInt256(loading: word))
        }
        let account = operation == .extcodecopy ? journal.accountIndex(of: Address(frame.pop())) : 0
        let (to, from, size) = (frame.pop(), frame.pop(), frame.pop())
        try frame.charge(words(size) * 3)
        let target = try expand(frame, to, size)
        let destination = UnsafeMutableRawBufferPointer(start: memory.start + target.start, count: target.count)
        switch operation {
        case .calldatacopy: destination.fill(from: frame.pointee.input, at: from)
        case .codecopy: destination.fill(from: UnsafeRawBufferPointer(frame.pointee.codeMemory.bytes), at: from)
        case .extcodecopy:
            try chargeAccountAccess(account, frame)
            let code = try journal.code(account)
            withExtendedLifetime(code) { destination.fill(from: UnsafeRawBufferPointer(code.memory.bytes), at: from) }
        default:
            // EIP-211: an out-of-bounds read halts instead of zero-padding.
            guard let end = from.adding(size)?.uint64, end <= UInt64(returnData.count) else {
                throw .halted(.returnDataOutOfBounds)
            }
            destination.fill(from: returnData.bytes, at: from)
        }
    }

    /// DUPN, SWAPN and EXCHANGE (EIP-8024). The immediate byte encodes the stack positions.
    private func accessDeepStack(_ operation: Operation, _ frame: FramePointer) throws(Stop) {
        let operand = Int(frame.pointee.registers.counter.pointee)
        let forbidden = operation == .exchange ? 82...127 : 91...127
        if forbidden ~= operand {
            throw .halted(.invalidInstruction(operation == .dupn ? 0xe6 : operation == .swapn ? 0xe7 : 0xe8))
        }
        frame.pointee.registers.counter += 1
        var (first, second) = (0, (operand + 145) & 0xff)
        if operation == .dupn { second -= 1 }
        if operation == .exchange {
            let (row, column) = (operand ^ 143).quotientAndRemainder(dividingBy: 16)
            (first, second) = row < column ? (row + 1, column + 1) : (column + 1, 29 - row)
        }
        let top = frame.pointee.registers.top
        let (size, required) = (UInt16(top - frame.pointee.stackBase), UInt16(max(first, second) + 1))
        guard size >= required else { throw .halted(.stackUnderflow(size: size, required: required)) }
        if operation == .dupn { return frame.push(top[-second]) }
        (top[-first], top[-second]) = (top[-second], top[-first])
    }
}

extension UInt256 {
    /// Reinterprets the in-memory bytes of `word` as big-endian.
    fileprivate init(loading word: UInt256) {
        self = withUnsafeBytes(of: word) { UInt256(loading: $0.baseAddress.unsafelyUnwrapped) }
    }
}

extension UnsafeMutableRawPointer {
    /// Copies between ranges that may overlap.
    fileprivate func copyWithin(from source: Int, to target: Int, count: Int) {
        (self + target).copyMemory(from: self + source, byteCount: count)
    }
}

extension UnsafeMutableRawBufferPointer {
    /// Fills the buffer from `data` at an offset, zero-padding past the end of `data`.
    func fill(from data: UnsafeRawBufferPointer, at offset: UInt256) {
        guard !isEmpty else { return }
        let start = Int(Swift.min(offset.uint64 ?? .max, UInt64(data.count)))
        let copied = Swift.min(count, data.count - start)
        copyBytes(from: data[start..<start + copied])
        self[copied...].initializeMemory(as: UInt8.self, repeating: 0)
    }
}
