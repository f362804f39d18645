/// The gas for growth of the state (EIP-8037). All is zero before Amsterdam.
package struct StateGas: Hashable, Sendable {
    /// What is left of the gas that is there for growth alone.
    package var left: UInt64
    /// What growth has taken, from either gas. It is negative in a call that shrinks the state by more.
    package var used: Int64 = 0
    /// The part of it that came from the execution's gas.
    package var spilled: UInt64 = 0

    package init(_ left: UInt64 = 0) { self.left = left }

    /// Takes gas: first from what is left, then from the execution's.
    ///
    /// - Returns: false if both together aren't enough; nothing is taken then.
    package mutating func charge(_ gas: UInt64, orFrom execution: inout UInt64) -> Bool {
        let missing = gas > left ? gas - left : 0
        guard missing <= execution else { return false }
        execution -= missing
        left -= gas - missing
        spilled &+= missing
        used &+= Int64(truncatingIfNeeded: gas)
        return true
    }

    /// Gives gas back: first what the execution had lent.
    package mutating func refund(_ gas: UInt64, to execution: inout UInt64) {
        let repaid = min(gas, spilled)
        execution &+= repaid
        spilled -= repaid
        left &+= gas - repaid
        used &-= Int64(truncatingIfNeeded: gas)
    }

    /// Undoes all, because the changes of the state are undone. The execution gets back what it had lent.
    package mutating func undo(to execution: inout UInt64) {
        execution &+= spilled
        left = UInt64(max(0, Int64(truncatingIfNeeded: left) &+ used &- Int64(truncatingIfNeeded: spilled)))
        used = 0
        spilled = 0
    }

    /// Takes over what a call has left and used. It began with all that was left here.
    package mutating func absorb(_ call: StateGas) {
        left = call.left
        used &+= call.used
        spilled &+= call.spilled
    }

    /// Repays spilled gas from the reservoir after a successful call.
    ///
    /// A frame that clears a slot which another frame has paid for can only credit the reservoir.
    mutating func repaySpill(to execution: inout UInt64) {
        let repaid = min(left, spilled)
        execution &+= repaid
        left -= repaid
        spilled -= repaid
    }
}
