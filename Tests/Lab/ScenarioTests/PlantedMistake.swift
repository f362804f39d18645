import StarlingBlocks
import StarlingEthCrypto
import StarlingFuzzer
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO

@testable import StarlingQBFT

/// A mistake in the agreement that all validators make.
enum PlantedMistake: CaseIterable, Sendable {
    /// A round change doesn't say which block its author has prepared.
    case forgetsLock
    /// A vote for any block counts for the one that the validator knows.
    case countsOtherVotes
    /// A round begins with the word of one validator instead of a quorum.
    case trustsOneRoundChange
}

/// A direct message between two instances.
struct Delivery {
    let from, to: Int
    let id: UInt8
    var payload: [UInt8]

    init(from: Int, to: Int, id: UInt8, _ payload: [UInt8]) {
        (self.from, self.to, self.id, self.payload) = (from, to, id, payload)
    }
}

extension TrialNetwork {
    /// Lets other messages arrive in the place of each direct one that isn't lost.
    func change(_ arrivals: @escaping (Delivery) -> [Delivery]) {
        fate = { [fate, unowned self] sent, receiver in
            let before = fate(sent, receiver)
            guard before == .arrives, case .direct(let id) = sent.route else { return before }
            for other in arrivals(Delivery(from: sent.sender.index, to: receiver.index, id: id, sent.bytes)) {
                let transmission = Transmission(.direct(other.id), other.payload, kind: "", from: replicas[other.from])
                deliver(transmission, to: replicas[other.to], at: now + .milliseconds(10))
            }
            return .lost
        }
    }
}

/// Plants a mistake from outside: the validators keep to the rules, but hear what they would hear if nobody did. For that it
/// signs with everybody's key.
struct Meddler {
    private struct Place: Hashable {
        let instance: Int
        let height: UInt64
        let round: UInt64
    }

    private let mistake: PlantedMistake
    private let keys: [Address: PrivateKey]
    /// The `bftDigest` of the first proposal that an instance has made or heard in a round.
    private var proposals: [Place: Hash32] = [:]
    private var entered: Set<Place> = []

    init(_ mistake: PlantedMistake, keys: [PrivateKey]) {
        self.mistake = mistake
        self.keys = Dictionary(uniqueKeysWithValues: keys.map { ($0.publicKey.address, $0) })
    }

    /// What arrives in the place of a message.
    mutating func arrivals(of sent: Delivery) -> [Delivery] {
        guard let message = try? QBFTMessage(id: sent.id, payload: sent.payload[...]) else { return [sent] }
        do {
            switch (mistake, message.kind) {
            case (.forgetsLock, .roundChange): return [try withoutLock(message, sent)]
            case (.trustsOneRoundChange, .roundChange): return try others(toJoin: message, sent) + [sent]
            case (.countsOtherVotes, .proposal): try note(message, sent)
            case (.countsOtherVotes, .prepare), (.countsOtherVotes, .commit): return [try forKnownBlock(message, sent)]
            default: break
            }
        } catch {
            preconditionFailure("a message of a validator: \(error)")
        }
        return [sent]
    }

    private func withoutLock(_ message: QBFTMessage, _ sent: Delivery) throws(RLPError) -> Delivery {
        guard let key = try author(ofRoundChange: message).flatMap({ keys[$0] }) else { return sent }
        return Delivery(from: sent.from, to: sent.to, id: sent.id, roundChange(like: message, by: key).payload)
    }

    /// Whoever enters a round hears at once that all others have entered it too, and that none has prepared a block.
    private mutating func others(toJoin message: QBFTMessage, _ sent: Delivery) throws(RLPError) -> [Delivery] {
        let place = Place(instance: sent.from, height: message.height, round: message.round)
        guard let author = try author(ofRoundChange: message), entered.insert(place).inserted else { return [] }
        // The first instances are the validators in the order of their addresses.
        return keys.sorted { $0.key < $1.key }.enumerated().filter { $0.element.key != author }.map {
            index, validator in
            let change = roundChange(like: message, by: validator.value)
            return Delivery(from: index, to: sent.from, id: sent.id, change.payload)
        }
    }

    private mutating func note(_ message: QBFTMessage, _ sent: Delivery) throws(RLPError) {
        var reader = RLPReader(message.payload)
        var list = try reader.readList()
        let block = try JustifiedProposal(fields: &list, limit: keys.count).signed.content.block
        for instance in [sent.from, sent.to] {
            let place = Place(instance: instance, height: message.height, round: message.round)
            proposals[place] = proposals[place] ?? block.header.bftDigest(round: message.round)
        }
    }

    /// The vote as if it were for the block that its receiver knows.
    private func forKnownBlock(_ message: QBFTMessage, _ sent: Delivery) throws(RLPError) -> Delivery {
        let (height, round) = (message.height, message.round)
        guard let digest = proposals[Place(instance: sent.to, height: height, round: round)] else { return sent }
        let isPrepare = message.kind == .prepare
        let author =
            isPrepare
            ? try Signed<Prepare>(rlp: message.payload).author : try Signed<Commit>(rlp: message.payload).author
        guard let key = author.flatMap({ keys[$0] }) else { return sent }
        let vote =
            isPrepare
            ? QBFTMessage(Signed(Prepare(height: height, round: round, digest: digest), by: key))
            : QBFTMessage(
                Signed(Commit(height: height, round: round, digest: digest, seal: key.sign(digest)), by: key))
        return Delivery(from: sent.from, to: sent.to, id: sent.id, vote.payload)
    }

    private func author(ofRoundChange message: QBFTMessage) throws(RLPError) -> Address? {
        var reader = RLPReader(message.payload)
        var list = try reader.readList()
        return try JustifiedRoundChange(fields: &list, limit: keys.count).signed.author
    }

    private func roundChange(like message: QBFTMessage, by key: PrivateKey) -> QBFTMessage {
        let content = RoundChange(height: message.height, round: message.round, prepared: nil)
        return JustifiedRoundChange(signed: Signed(content, by: key), prepared: nil).message
    }
}
