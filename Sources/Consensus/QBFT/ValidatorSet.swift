import Chain
import Primitives

/// The validators who decide on one block.
struct ValidatorSet: Hashable, Sendable {
    /// In ascending order.
    let all: [Address]

    init(_ all: [Address]) { self.all = all }

    /// The number of faulty validators that the protocol tolerates.
    var maxFaulty: Int { max(0, all.count - 1) / 3 }

    /// The number of validators that must agree.
    var quorum: Int { max(1, BFTExtraData.quorum(of: all.count)) }

    func contains(_ address: Address) -> Bool { all.contains(address) }

    /// Whether these are the authors of a quorum of votes: enough validators, each of them once, and nobody else. A nil
    /// stands for a signature without a signer.
    func isQuorum(_ authors: [Address?]) -> Bool {
        let members = Set(authors.compactMap { author in author.flatMap { contains($0) ? $0 : nil } })
        return authors.count >= quorum && members.count == authors.count
    }

    /// The validator who proposes a block in a round: they take turns, beginning after the author of the parent (Besu's
    /// `ProposerSelector`). Nil if there are no validators.
    func proposer(after parent: Header, round: UInt64) -> Address? {
        guard !all.isEmpty else { return nil }
        // If the author isn't a validator any more, it is the turn of the next address.
        let first = all.firstIndex { $0 > parent.beneficiary } ?? 0
        return all[Int((UInt64(first) &+ round % UInt64(all.count)) % UInt64(all.count))]
    }
}
