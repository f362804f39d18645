import StarlingBlocks
import StarlingPrimitives
import StarlingRLP

/// The validator set after a block, and the pending votes to change it.
///
/// Only stored if it doesn't follow from the block's header, which lists the validators before its own vote.
struct ValidatorTally: Hashable, Sendable {
    /// A validator's newest vote about an address.
    struct Vote: Hashable, Sendable {
        let voter: Address
        let subject: Address
        let adds: Bool
    }

    /// In ascending order.
    private(set) var validators: [Address]
    /// In the order in which they were cast.
    private(set) var votes: [Vote] = []

    init(validators: [Address]) { self.validators = validators }

    /// Whether a vote would change anything.
    func isUseful(_ vote: BFTExtraData.Vote) -> Bool { validators.contains(vote.recipient) != vote.adds }

    /// Counts the vote in the header of the next block (Besu's `VoteTally`).
    ///
    /// A change needs more than half of the validators. All votes expire every `epoch` blocks, and a vote in such a
    /// block is ignored.
    mutating func apply(_ vote: BFTExtraData.Vote?, by voter: Address, number: UInt64, epoch: UInt64) {
        if epoch > 0, number.isMultiple(of: epoch) {
            votes = []
            return
        }
        guard let vote else { return }
        let subject = vote.recipient
        votes.removeAll { $0.voter == voter && $0.subject == subject }
        votes.append(Vote(voter: voter, subject: subject, adds: vote.adds))
        guard votes.count(where: { $0.subject == subject && $0.adds == vote.adds }) > validators.count / 2 else {
            return
        }
        validators.removeAll { $0 == subject }
        if vote.adds {
            validators.insert(subject, at: validators.firstIndex { $0 > subject } ?? validators.endIndex)
        } else {
            votes.removeAll { $0.voter == subject }
        }
        votes.removeAll { $0.subject == subject }
    }
}

extension ValidatorTally: RLPEncodable, RLPDecodable {
    func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(list: validators)
            list.list { list in
                for vote in votes {
                    list.write(vote.voter)
                    list.write(vote.subject)
                    list.write(vote.adds)
                }
            }
        }
    }

    init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        validators = try list.readList(of: Address.self)
        var fields = try list.readList()
        while !fields.isAtEnd {
            votes.append(Vote(voter: try fields.read(), subject: try fields.read(), adds: try fields.read()))
        }
        try list.expectEnd()
    }
}
