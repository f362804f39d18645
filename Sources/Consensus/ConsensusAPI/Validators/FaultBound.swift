package import StarlingBlocks

/// The share of the validators' weight that may be faulty. A protocol for 5f + 1 validators has the divisor 5.
///
/// Declare it as `ConsensusPlugin.faultBound`. The genesis stores it as `faultDivisor` in the consensus section, from which
/// `GenesisValidators` derives its quorum.
public struct FaultBound: Hashable, Sendable {
    /// The faulty validators have less than `1 / divisor` of the weight.
    public let divisor: UInt64

    /// The default: 3f + 1 validators.
    public static let third: FaultBound = FaultBound(divisor: 3)

    /// The fuzzer has at most eight validators, of which one must be faulty.
    package static let divisors: ClosedRange<UInt64> = 2...7
    package static let genesisKey: String = "faultDivisor"

    /// - Parameter divisor: from 2 to 7. With 2, faulty validators may crash, but not equivocate.
    public init(divisor: UInt64) {
        precondition(Self.divisors.contains(divisor), "the divisor of a fault bound is 2 to 7")
        self.divisor = divisor
    }

    /// Reads the bound of a consensus section; nil if its value is invalid.
    package init?(_ section: ConfigSection) {
        let divisor: UInt64 = section[Self.genesisKey] ?? Self.third.divisor
        guard Self.divisors.contains(divisor),
            !section.others.keys.contains(where: { $0.lowercased() == Self.genesisKey.lowercased() })
        else { return nil }
        self.divisor = divisor
    }

    /// Writes the bound into a consensus section. The default is left out, so that the genesis suits earlier releases.
    package func write(to genesis: inout Genesis, title: String) {
        genesis.config.sections[title]?.numbers[Self.genesisKey] = self == .third ? nil : divisor
    }

    /// Whether faulty validators may equivocate. No protocol tolerates a third of those while the network can be partitioned.
    package var isByzantine: Bool { divisor >= 3 }

    /// The size of a small test network that tolerates one fault.
    package var testValidators: Int { max(4, Int(divisor) + 1) }

    package func faultyWeight(of total: UInt64) -> UInt64 { (max(1, total) - 1) / divisor }

    /// The weight of the honest validators. For a third it is QBFT's quorum, which is one less if 3 divides the total.
    package func quorumWeight(of total: UInt64) -> UInt64 {
        total - (self == .third ? total / 3 : faultyWeight(of: total))
    }
}

extension FaultBound: CustomStringConvertible {
    /// The number of validators that tolerates f faults, such as "5f+1".
    public var description: String { "\(divisor)f+1" }
}
