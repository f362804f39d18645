package import StarlingFaults
import StarlingGenesis
package import StarlingPrimitives

/// A change that a tester makes to a running chain, as a step of a playbook or with a command of `cluster`.
package enum ChainControl: Sendable {
    /// Replaces the newest blocks. Their transactions return to the pools, unless they are dropped.
    case reorganize(depth: UInt64, drops: Bool)
    /// Sets the clocks of all nodes, and of the beacon chain, forward.
    case advanceTime(seconds: UInt64)
    case fund(Address, wei: UInt256)

    package static let depths: ClosedRange<Int> = 1...64
    package static let defaultEther: String = "100"
    /// The limit for one advance and for their sum: 100 years, which 64-bit nanoseconds can hold.
    private static let maxSeconds: UInt64 = 100 * 365 * day
    private static let day: UInt64 = 86_400

    /// - Parameter duration: seconds, or numbers with the units w, d, h, m and s, such as `7d` or `1h30m`.
    package static func advanceTime(by duration: String) throws(Misstatement) -> ChainControl {
        let units: [Character?: UInt64] = ["w": 7 * day, "d": day, "h": 3_600, "m": 60, "s": 1]
        var (rest, seconds) = (UInt64(duration) == nil ? duration[...] : duration + "s", UInt64(0))
        while seconds <= maxSeconds, case let digits = rest.prefix(while: \.isNumber), let count = UInt32(digits),
            let unit = units[rest.dropFirst(digits.count).first]
        {
            seconds += UInt64(count) * unit
            rest = rest.dropFirst(digits.count + 1)
        }
        guard rest.isEmpty, (1...maxSeconds).contains(seconds) else {
            throw Misstatement("expected a duration from 1s to 36500d, such as 90s, 1h30m or 7d")
        }
        return .advanceTime(seconds: seconds)
    }

    /// Refuses a sum of advances that is too large.
    package static func checkOffset(_ seconds: UInt64) throws(Misstatement) {
        guard seconds <= maxSeconds else { throw Misstatement("the clocks can be at most 100 years ahead") }
    }

    /// - Parameter ether: a decimal number.
    package static func fund(_ address: String, ether: String) throws(Misstatement) -> ChainControl {
        guard let address = Address(hex: address) else {
            throw Misstatement("expected an address of 40 hexadecimal digits")
        }
        let parts = ether.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let decimals = parts.dropFirst().first ?? ""
        guard let whole = UInt64(parts[0]), decimals.count <= 18,
            let fraction = UInt64("0" + decimals + String(repeating: "0", count: 18 - decimals.count)),
            whole > 0 || fraction > 0
        else { throw Misstatement("expected a positive amount of ether, such as 100 or 0.5") }
        return .fund(address, wei: UInt256(whole) &* GenesisRecipe.ether &+ UInt256(fraction))
    }
}
