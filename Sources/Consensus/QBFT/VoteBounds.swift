import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO

/// Limits the messages that a node checks, accepts and relays per validator. A faulty validator can sign any number of
/// votes, for any number of rounds.
///
/// An honest validator sends one message of each kind per round. It stays in a round for at least a second, except when
/// it skips rounds that their proposers have left, which are at most f. So each validator may enter a burst of rounds,
/// and then one per second. The round number isn't limited: it is high after a long stall, and a returning validator
/// must accept that.
///
/// Messages that come directly from their author have a separate budget. Otherwise replays of its old votes could crowd
/// out its newest ones.
struct VoteBounds: Sendable {
    /// The burst of rounds that a validator may enter, to which f is added.
    static let maxRounds = 7
    /// Two votes of one kind in a round prove equivocation. Further ones add nothing.
    static let maxVotes = 2
    /// The number of recent rounds whose votes are remembered per validator.
    private static let rememberedRounds = 16

    private struct Round: Sendable {
        let number: UInt64
        var signatures: [QBFTMessage.Kind: [Signature]] = [:]
    }

    private struct Voter: Sendable {
        var sent: TokenBucket
        var relayed: TokenBucket
        /// In ascending order.
        var rounds: [Round] = []
    }

    private var voters: [Address: Voter] = [:]
    private var height: UInt64 = 0
    /// The number of messages that were refused.
    private(set) var refusedCount: UInt64 = 0

    /// Called when a new height begins. This doesn't refill the round budgets.
    mutating func begin(_ height: UInt64, _ validators: ValidatorSet) {
        voters = voters.filter { validators.contains($0.key) }
        guard height != self.height else { return }
        self.height = height
        for address in voters.keys { voters[address]?.rounds = [] }
    }

    /// Counts a message that a validator has signed.
    ///
    /// - Parameters:
    ///   - isOwn: whether the message came directly from its author.
    ///   - maxFaulty: the number of validators that may be faulty.
    /// - Returns: false if it exceeds what an honest validator sends.
    mutating func admit(
        _ message: QBFTMessage, by author: Address, isOwn: Bool, maxFaulty: Int, now: Instant
    ) -> Bool {
        let isAdmitted = count(message, by: author, isOwn: isOwn, maxFaulty: maxFaulty, now: now)
        if !isAdmitted { refusedCount += 1 }
        return isAdmitted
    }

    private mutating func count(
        _ message: QBFTMessage, by author: Address, isOwn: Bool, maxFaulty: Int, now: Instant
    ) -> Bool {
        guard let kind = message.kind, let signature = message.signature else { return false }
        let full = TokenBucket(burst: Double(Self.maxRounds + maxFaulty), perSecond: 1, now: now)
        var voter = voters[author] ?? Voter(sent: full, relayed: full)
        defer { voters[author] = voter }
        if let index = voter.rounds.firstIndex(where: { $0.number == message.round }) {
            let seen = voter.rounds[index].signatures[kind] ?? []
            guard !seen.contains(signature) else { return true }
            guard seen.count < Self.maxVotes else { return false }
            voter.rounds[index].signatures[kind] = seen + [signature]
            return true
        }
        let isFull = voter.rounds.count == Self.rememberedRounds
        // The validator left this round long ago, unless it has lost its data.
        let isOld = isFull && voter.rounds.first.map { message.round < $0.number } ?? false
        if isOld, !isOwn { return false }
        // Round 0 is free, because every height has one.
        if message.round > 0 {
            guard isOwn ? voter.sent.take(now: now) : voter.relayed.take(now: now) else { return false }
        }
        if isOld { return true }
        if isFull { voter.rounds.removeFirst() }
        let index = voter.rounds.firstIndex { $0.number > message.round } ?? voter.rounds.endIndex
        voter.rounds.insert(Round(number: message.round, signatures: [kind: [signature]]), at: index)
        return true
    }
}
