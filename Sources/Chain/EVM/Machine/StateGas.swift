/// A frame's state gas, which pays for state growth (EIP-8037). All fields are zero before Amsterdam.
package struct StateGas: Hashable, Sendable {
    /// The reservoir: the remaining gas that only state growth can use.
    package var left: UInt64
    /// The state gas charged, from the reservoir or from execution gas. Negative if the call freed more state than it
    /// created.
    package var used: Int64 = 0
    /// The part of `used` that came from execution gas.
    package var spilled: UInt64 = 0

    package init(_ left: UInt64 = 0) { self.left = left }

    /// Charges the reservoir first, then execution gas.
    ///
    /// - Returns: false, without charging anything, if the two together are insufficient.
    package mutating func charge(_ gas: UInt64, orFrom execution: inout UInt64) -> Bool {
        let missing = gas > left ? gas - left : 0
        guard missing <= execution else { return false }
        execution -= missing
        left -= gas - missing
        spilled &+= missing
        used &+= Int64(truncatingIfNeeded: gas)
        return true
    }

    /// Refunds state gas, repaying spilled execution gas first.
    package mutating func refund(_ gas: UInt64, to execution: inout UInt64) {
        let repaid = min(gas, spilled)
        execution &+= repaid
        spilled -= repaid
        left &+= gas - repaid
        used &-= Int64(truncatingIfNeeded: gas)
    }

    /// Undoes all charges when the frame's state changes are reverted. Spilled gas returns to execution gas.
    package mutating func undo(to execution: inout UInt64) {
        execution &+= spilled
        left = UInt64(max(0, Int64(truncatingIfNeeded: left) &+ used &- Int64(truncatingIfNeeded: spilled)))
        used = 0
        spilled = 0
    }

    /// Merges the state gas of a completed child call, which started with this frame's whole reservoir.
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
