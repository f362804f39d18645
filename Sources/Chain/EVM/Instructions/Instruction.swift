import StarlingBlocks

/// An opcode's stack requirements and constant gas cost, packed into eight bytes.
struct Instruction {
    var operation = Operation.undefined
    /// The constant part of the cost.
    var gas: UInt16 = 0
    /// The size of the opcode's stack inputs, in bytes.
    var inputBytes: UInt16 = 0
    /// The maximum stack size below the inputs, in bytes, that keeps the stack within 1,024 words afterwards.
    var maxSurplusBytes = UInt16(Instruction.stackLimit * 32)

    /// The maximum stack size in words (Yellow Paper, section 9.1).
    static let stackLimit = 1024

    /// Returns the error for a failed stack check. Not inlined, to keep the dispatch loop small.
    ///
    /// - Parameter surplus: the stack size minus `inputBytes`; negative on underflow.
    @inline(never)
    func stackFault(surplus: Int) -> Halt {
        surplus < 0
            ? .stackUnderflow(size: UInt16((surplus + Int(inputBytes)) / 32), required: inputBytes / 32)
            : .stackOverflow
    }
}

/// An opcode's constant gas cost: a single number, or one for each fork that changed it. The first fork listed
/// introduced the opcode.
struct PriceHistory: ExpressibleByIntegerLiteral, ExpressibleByDictionaryLiteral {
    let prices: [(fork: Fork, gas: UInt16)]

    init(integerLiteral gas: UInt16) { prices = [(.frontier, gas)] }
    init(dictionaryLiteral prices: (Fork, UInt16)...) { self.prices = prices.map { (fork: $0.0, gas: $0.1) } }

    /// nil before the instruction was introduced.
    func price(at fork: Fork) -> UInt16? { prices.last { $0.fork <= fork }?.gas }
}

/// One row of the opcode table (Yellow Paper, appendix H.2).
struct InstructionRow {
    let code: UInt8
    let operation: Operation
    /// The number of words that the opcode pops and pushes.
    let removed: Int
    let added: Int
    let gas: PriceHistory

    init(_ code: UInt8, _ operation: Operation, _ removed: Int, _ added: Int, _ gas: PriceHistory) {
        self.code = code
        self.operation = operation
        self.removed = removed
        self.added = added
        self.gas = gas
    }

    /// The instruction at a fork; `undefined` before it was introduced.
    func instruction(at fork: Fork) -> Instruction {
        guard let gas = gas.price(at: fork) else { return Instruction() }
        return Instruction(
            operation: operation, gas: gas, inputBytes: UInt16(removed * 32),
            maxSurplusBytes: UInt16((Instruction.stackLimit - added) * 32))
    }
}
