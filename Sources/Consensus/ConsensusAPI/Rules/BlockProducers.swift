public import StarlingPrimitives

/// The accounts that produce a chain's blocks: its validators, or Clique signers.
public struct BlockProducers: Hashable, Sendable {
    /// All producers.
    public var all: [Address]
    /// The accounts that may produce the next block.
    public var next: [Address]
    /// The minimum number of producers that must be online for the chain to progress.
    public var needed: Int
    /// With unequal weights, the higher number that suffices even if they are the lightest.
    package private(set) var neededIfLightest: Int?

    public init(all: [Address], next: [Address], needed: Int) {
        self.all = all
        self.next = next
        self.needed = needed
    }

    /// The producers of a consensus in which any validator may propose, and a block needs a quorum.
    public init(quorumOf validators: some Validators) {
        self.init(all: validators.accounts, next: validators.accounts, needed: validators.quorumCount(by: >))
        if case let count = validators.quorumCount(by: <), count > needed { neededIfLightest = count }
    }
}
