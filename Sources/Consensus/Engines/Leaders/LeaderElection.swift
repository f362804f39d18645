public import StarlingDevP2P
public import StarlingPrimitives
public import StarlingStorage

/// The proposer selection rule, which is all that a single-proposer consensus adds to `LeaderConsensus`.
///
///     /// Validators make blocks in turn.
///     enum Turns: LeaderElection {
///         static let name = CapabilityName("turns", version: 1)
///
///         static func leaders(after parent: ChainHead, among validators: [Address]) -> [Address] {
///             let next = Int(parent.number % UInt64(validators.count))
///             return Array(validators[next...] + validators[..<next])
///         }
///     }
public protocol LeaderElection {
    /// The name of the consensus in genesis files and on command lines.
    static var name: CapabilityName { get }

    /// Returns the validators that may seal a block on `parent`, in order of priority. No others may.
    ///
    /// It is called for each header, and must depend only on its arguments: all nodes must get the same result, even
    /// years later.
    ///
    /// - Parameter validators: the validators of the genesis, in ascending order; at least one.
    static func leaders(after parent: ChainHead, among validators: [Address]) -> [Address]
}
