package import StarlingBlocks
package import StarlingConsensusAPI
package import StarlingDevP2P
package import StarlingPrimitives
package import StarlingSansIO
package import StarlingStorage

/// The consensus of a development chain: a single node produces blocks on demand.
///
/// The application that runs the node mines with `DevelopmentCommand`. Any header that follows from its parent is
/// valid, even with a future timestamp. No genesis file can therefore select this consensus, and its node must have no
/// peers.
package struct Development: ConsensusDriver {
    package typealias Message = NoMessages

    package static let name = CapabilityName("develop", version: 1)
    package static let versions: [UInt64] = []

    package let rules: DevelopmentRules
    package var chain = ChainPort()
    package var needsSideBranches: Bool { false }
    /// The account that gets the fees.
    package let producer: Address?

    package init(producer: Address, safeDepth: UInt64 = 0) {
        self.producer = producer
        rules = DevelopmentRules(safeDepth: safeDepth)
    }

    /// It makes no requests.
    package mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}
}

/// The rules of `Development`: those that all post-merge headers share, without any check of the proposer.
package struct DevelopmentRules: ConsensusRules {
    /// The number of blocks by which the safe block trails the head, and the finalized block trails the safe one.
    package let safeDepth: UInt64
    package var isFinalAtOnce: Bool { safeDepth == 0 }
    /// There is no fixed block time.
    package var period: UInt64? { 0 }

    package func author(of header: Header) -> Address { header.beneficiary }

    package func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard header.timestamp > parent.timestamp else { throw .brokenRule(.timestamp) }
        return VerifiedHeader(author: header.beneficiary)
    }
}
