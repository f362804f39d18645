package import Chain
package import ConsensusPort
package import DevP2P
package import Primitives
package import SansIO
package import Storage

/// The consensus of a development chain: one node makes the blocks when its user says so, and nobody else has them.
///
/// The program that runs the node mines with `DevelopmentCommand`. Any header that follows from its parent is valid, also
/// ahead of the clock. So no genesis file can choose this consensus, and its node must have no peers.
package struct Development: ConsensusDriver {
    package typealias Message = NoMessages

    package static let name = CapabilityName("develop", version: 1)
    package static let versions: [UInt64] = []

    package let rules = DevelopmentRules()
    package var chain = ChainPort()
    package var needsSideBranches: Bool { false }
    /// The account that gets the fees.
    package let producer: Address?

    package init(producer: Address) { self.producer = producer }

    /// It makes no requests.
    package mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}
}

/// The rules of `Development`: those that all headers since the merge have in common, without any that says who made them.
package struct DevelopmentRules: ConsensusRules {
    /// Clients that ask for safe or finalized blocks get the newest one.
    package var isFinalAtOnce: Bool { true }
    /// Blocks come when they come.
    package var period: UInt64? { 0 }

    package func author(of header: Header) -> Address { header.beneficiary }

    package func verify(
        _ header: Header, parent: ChainHead, chain: ChainStore, now: Instant
    ) throws(ConsensusError) -> VerifiedHeader {
        guard header.timestamp > parent.timestamp else { throw .brokenRule(.timestamp) }
        return VerifiedHeader(author: header.beneficiary)
    }
}
