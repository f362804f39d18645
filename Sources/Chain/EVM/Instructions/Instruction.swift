import Chain

/// What the interpreter checks before an instruction, in eight bytes.
struct Instruction {
    var operation = Operation.undefined
    /// The constant part of the cost.
    var gas: UInt16 = 0
    /// The size of what the instruction needs on the stack, in bytes.
    var taken: UInt16 = 0
    /// How much may be on the stack below that, in bytes, so that 1,024 words aren't exceeded afterwards.
    var room = UInt16(Instruction.stackLimit * 32)

    /// The number of words that a stack holds (Yellow Paper, section 9.1).
    static let stackLimit = 1024

    /// Why the stack doesn't fit. It isn't inlined, so that the loop stays small.
    ///
    /// - Parameter below: the bytes on the stack beyond those that are `taken`; negative if some lack.
    @inline(never)
    func stackFault(below: Int) -> Halt {
        below < 0 ? .stackUnderflow(size: UInt16((below + Int(taken)) / 32), required: taken / 32) : .stackOverflow
    }
}

/// The cost of an instruction in each fork: one number, or one from each fork on that changed it. The first fork is the one that
/// introduced the instruction.
struct PriceHistory: ExpressibleByIntegerLiteral, ExpressibleByDictionaryLiteral {
    let prices: [(fork: Fork, gas: UInt16)]

    init(integerLiteral gas: UInt16) { prices = [(.frontier, gas)] }
    init(dictionaryLiteral prices: (Fork, UInt16)...) { self.prices = prices.map { (fork: $0.0, gas: $0.1) } }

    /// nil before the instruction was introduced.
    func price(at fork: Fork) -> UInt16? { prices.last { $0.fork <= fork }?.gas }
}

/// One row of the table of instructions (Yellow Paper, appendix H.2).
struct InstructionRow {
    let code: UInt8
    let operation: Operation
    /// The words that the instruction removes from the stack, and those that it adds.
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
            operation: operation, gas: gas, taken: UInt16(removed * 32),
            room: UInt16((Instruction.stackLimit - added) * 32))
    }
}
