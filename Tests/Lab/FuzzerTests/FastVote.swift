import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// What a `FastVote` declares.
protocol FastVoteSettings: Sendable {
    static var divisor: UInt64 { get }
    /// Whether every other epoch lacks one validator.
    static var hasEpochs: Bool { get }
}

/// A consensus that decides in one step, like FaB (Martin and Alvisi, 2006), and so needs 5f + 1 validators.
///
/// A vote is a block with one seal. A quorum for a block in one round commits it. After any other quorum of a round, a validator
/// votes for the block that has n - 3f of those votes. A committed block always has them, and only with n > 5f no other can.
struct FastVote<Settings: FastVoteSettings>: ConsensusPlugin {
    typealias Message = PlainMessage
    static var name: CapabilityName { CapabilityName("fast", version: 1) }
    static var faultBound: FaultBound { FaultBound(divisor: Settings.divisor) }

    struct Rules: ConsensusRules {
        let first: GenesisValidators
        let epochs: ValidatorEpochs
        var isFinalAtOnce: Bool { true }

        func author(of header: Header) -> Address { header.beneficiary }

        func producers(after head: ChainHead, chain: ChainStore) throws(ConsensusError) -> BlockProducers? {
            BlockProducers(quorumOf: try epochs.validators(after: head, chain: chain))
        }

        func verify(_ header: Header, parent: ChainHead, chain: ChainStore, now: Instant) throws(ConsensusError)
            -> VerifiedHeader
        {
            let sealed = try SealedHeader(header, hasRounds: true)
            guard sealed.isSealed(byQuorumOf: try epochs.validators(after: parent, chain: chain)) else {
                throw .brokenRule(.sealedForm)
            }
            try first.check(sealed, parent: parent, now: now)
            return try epochs.verified(header, author: sealed.author, parent: parent, chain: chain)
        }
    }

    private struct Vote {
        let block: Block
        let signer: Address
        let header: SealedHeader
    }

    let rules: Rules
    var chain: ChainPort = ChainPort()
    private let key: PrivateKey?
    private let record: Record<[Block]> = Record("votes")
    /// This validator's last vote, followed by the quorum that justifies it.
    private var last: [Block] = []
    private var isSaving: Bool = false
    private var parent: Hash32 = .zero
    private var validators: EpochValidators?
    private var votes: [Vote] = []
    /// The blocks of this height that have passed `judge`.
    private var valid: [Hash32: Block] = [:]
    private var ticks: Int = 0

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let first = GenesisValidators(genesis, title: Self.title) else { return nil }
        let schedule: ValidatorEpochs.Source = .schedule { epoch, _ in
            let absent = Settings.hasEpochs && epoch % 2 == 1 ? first.inTurn(epoch / 2) : nil
            return Dictionary(uniqueKeysWithValues: first.accounts.map { ($0, $0 == absent ? 0 : 1) })
        }
        rules = Rules(first: first, epochs: ValidatorEpochs(first, length: 2, source: schedule))
        self.key = key
    }

    var producer: Address? { key?.publicKey.address }

    /// The round of this validator's last vote at this height.
    private var round: UInt64? { last.first.flatMap { $0.number > chain.head.number ? $0.header.bft?.round : nil } }

    mutating func started(_ node: inout CapabilityContext<Self>) {
        last = (try? node.records.get(record)) ?? []
        chainChanged(&node)
    }

    mutating func chainChanged(_ node: inout CapabilityContext<Self>) {
        guard exchange(&parent, with: chain.head.hash) != chain.head.hash else { return }
        validators = try? rules.epochs.validators(after: chain.head, chain: chain.store)
        votes = []
        valid = [:]
        ticks = 0
        node.deadline = node.now + .seconds(1)
    }

    /// The leader begins a height, and the others a second later. Then a validator changes the round, or repeats its vote.
    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        node.deadline = node.now + .seconds(1)
        ticks += 1
        guard let validators, let producer else { return }
        let latest = Set(votes.map(\.header.round)).filter { $0 >= round ?? 0 }.sorted()
            .last { counted(in: $0).count >= validators.quorumWeight }
        if let latest {
            let quorum = counted(in: latest)
            let hashes = quorum.map(\.header.hash).sorted()
            let needed = validators.totalWeight - 3 * validators.faultyWeight
            let hash = hashes.first { hash in hashes.count { $0 == hash } >= needed } ?? hashes[0]
            if let block = valid[hash] { vote(for: block, in: latest + 1, after: quorum.map(\.block), &node) }
        } else if round != nil {
            if !isSaving { send(&node) }
        } else if ticks > 1 || validators.inTurn(chain.head.number) == producer {
            let time = max(node.unixTime.unixSeconds, chain.head.timestamp + 1)
            guard time <= node.unixTime.unixSeconds else { return }
            chain.build(BlockDraft(parent: parent, timestamp: time, author: producer, content: nil))
        }
    }

    /// One vote of each validator for a valid block.
    private func counted(in round: UInt64, for hash: Hash32? = nil) -> [Vote] {
        var signers: Set<Address> = []
        return votes.filter {
            $0.header.round == round && valid[$0.header.hash] != nil && $0.header.hash == hash ?? $0.header.hash
                && signers.insert($0.signer).inserted
        }.map {
            Vote(
                block: valid[$0.header.hash]?.sealed(round: round, $0.header.seals) ?? $0.block, signer: $0.signer,
                header: $0.header)
        }
    }

    private mutating func vote(
        for block: Block, in round: UInt64, after quorum: [Block], _ node: inout CapabilityContext<Self>
    ) {
        guard let key, !isSaving, validators?.contains(key.publicKey.address) == true,
            last.first?.number ?? 0 <= block.number
        else { return }
        last = [block.sealed(round: round, [key.sign(block.header.sealHash(round: round))])] + quorum
        isSaving = true
        node.run("save the vote") { [records = node.records, record, last] in (try? records.put(record, last)) != nil }
    }

    mutating func jobCompleted(_ isSaved: Bool, _ node: inout CapabilityContext<Self>) {
        isSaving = !isSaved
        if isSaved { send(&node) }
    }

    private mutating func send(_ node: inout CapabilityContext<Self>) {
        node.broadcast(PlainMessage(last))
        for block in last { add(block, &node) }
    }

    mutating func received(_ message: PlainMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        for block in (try? [Block](rlp: message.bytes))?.prefix(rules.first.accounts.count + 1) ?? [] {
            add(block, &node)
        }
    }

    private mutating func add(_ block: Block, _ node: inout CapabilityContext<Self>) {
        guard block.header.parentHash == parent, let header = try? SealedHeader(block.header, hasRounds: true),
            (try? rules.first.check(header, parent: chain.head, now: node.unixTime)) != nil
        else { return }
        if !votes.contains(where: {
            $0.header.seals == header.seals && $0.header.hash == header.hash && $0.header.round == header.round
        }) {
            guard let signer = header.sealer, validators?.contains(signer) == true else { return }
            votes.append(Vote(block: block, signer: signer, header: header))
            commit(header.hash, in: header.round)
        }
        if valid[header.hash] == nil { chain.judge(block) }
    }

    private mutating func commit(_ hash: Hash32, in round: UInt64) {
        let seals = counted(in: round, for: hash).flatMap(\.header.seals)
        guard let block = valid[hash], seals.count >= validators?.quorumWeight ?? .max else { return }
        chain.commit(block.sealed(round: round, seals))
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        switch response {
        case .built(let built, _): accept(built.block, &node)
        case .judged(let block, nil): accept(block, &node)
        default: break
        }
    }

    private mutating func accept(_ block: Block, _ node: inout CapabilityContext<Self>) {
        guard block.header.parentHash == parent else { return }
        valid[block.hash] = block
        if round == nil { vote(for: block, in: 0, after: [], &node) }
        for round in Set(votes.map(\.header.round)).sorted() { commit(block.hash, in: round) }
    }
}
