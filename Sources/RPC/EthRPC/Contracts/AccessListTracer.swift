package import StarlingBlocks
package import StarlingEVM
package import StarlingPrimitives

/// Records the accounts and slots that a call accesses.
final class AccessListTracer: BudgetedTracer {
    /// The size of an address or a slot in the response.
    private static let entryBytes: Int = 76

    let budget: TraceBudget
    private(set) var uses: [Address: Set<Hash32>] = [:]
    private let excluded: Set<Address>

    /// - Parameter entries: the initial access list.
    init(_ entries: [AccessListEntry], _ excluded: Set<Address>, budget: TraceBudget) {
        self.excluded = excluded
        self.budget = budget
        for entry in entries where !excluded.contains(entry.address) {
            uses[entry.address, default: []].formUnion(entry.storageKeys)
        }
    }

    let watchesSteps = true

    func step(_ step: TracedStep) {
        if let slot = step.usedSlot?.bigEndian {
            guard add(step.address), uses[step.address]?.contains(slot) == false, budget.reserve(Self.entryBytes)
            else { return }
            uses[step.address]?.insert(slot)
        } else if let address = step.usedAccount, !excluded.contains(address) {
            add(address)
        }
    }

    /// Adds an address to the list. Returns false if the budget is exhausted.
    @discardableResult
    private func add(_ address: Address) -> Bool {
        guard uses[address] == nil else { return true }
        guard budget.reserve(Self.entryBytes) else { return false }
        uses[address] = []
        return true
    }
}

/// A tracer for an RPC call, which must reserve memory in its `TraceBudget` before it allocates.
///
/// All events have empty default implementations.
package protocol BudgetedTracer: Tracer {
    var budget: TraceBudget { get }
}

extension BudgetedTracer {
    package func step(_ step: TracedStep) {}
    package func stepped(cost: StepCost, halt: Halt?) {}
    package func entered(_ frame: TracedFrame) {}
    package func left(_ outcome: Outcome, gasUsed: UInt64) {}
    package func logged(_ log: Log) {}
}

extension TracedStep {
    /// The slot that SLOAD or SSTORE uses.
    package var usedSlot: UInt256? {
        switch instruction {
        case 0x54, 0x55: stack.last
        default: nil
        }
    }

    /// The account that the instruction accesses, for BALANCE, the EXTCODE opcodes, SELFDESTRUCT and all call opcodes.
    package var usedAccount: Address? {
        switch instruction {
        case 0x31, 0x3b, 0x3c, 0x3f, 0xff: stack.last.map { Address(lastBytesOf: $0.bigEndian) }
        case 0xf1, 0xf2, 0xf4, 0xfa: stack.count >= 5 ? Address(lastBytesOf: stack[stack.count - 2].bigEndian) : nil
        default: nil
        }
    }
}
