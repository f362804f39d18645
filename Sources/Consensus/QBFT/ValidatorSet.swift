import StarlingBlocks
import StarlingPrimitives

/// The validators of one height.
struct ValidatorSet: Hashable, Sendable {
    /// In ascending order.
    let all: [Address]

    init(_ all: [Address]) { self.all = all }

    /// The number of faulty validators that the protocol tolerates: f.
    var maxFaulty: Int { max(0, all.count - 1) / 3 }

    /// The number of validators that must agree.
    var quorum: Int { max(1, BFTExtraData.quorum(of: all.count)) }

    func contains(_ address: Address) -> Bool { all.contains(address) }

    /// Whether the authors form a quorum, with no duplicates and no non-validators. nil stands for an invalid
    /// signature.
    func isQuorum(_ authors: [Address?]) -> Bool {
        let members = Set(authors.compactMap { author in author.flatMap { contains($0) ? $0 : nil } })
        return authors.count >= quorum && members.count == authors.count
    }

    /// Returns a round's proposer: round-robin, starting after the parent's author (Besu's `ProposerSelector`). Nil if
    /// there are no validators.
    func proposer(after parent: Header, round: UInt64) -> Address? {
        guard !all.isEmpty else { return nil }
        // If the author is no longer a validator, start at the next address.
        let first = all.firstIndex { $0 > parent.beneficiary } ?? 0
        return all[Int((UInt64(first) &+ round % UInt64(all.count)) % UInt64(all.count))]
    }
}
