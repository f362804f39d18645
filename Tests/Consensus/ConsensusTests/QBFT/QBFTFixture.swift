import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingQBFT

/// A QBFT chain without a network, and the validators that decide its next block.
struct QBFTFixture {
    /// In the order of their addresses.
    let keys: [PrivateKey]
    let rules: QBFTRules
    let chain: ChainStore
    let importer: ChainImporter
    let builder: BlockBuilder
    let now = Instant(unixSeconds: 2_000_000)

    /// The results of the validators' actions, other than messages.
    var timers: [Int: UInt64] = [:]
    var committed: [Int: Block] = [:]
    var offences: [ValidatorOffence.Kind] = []
    var agreements: [HeightAgreement] = []
    /// Whether a message is lost.
    var isLost: (QBFTMessage, _ from: Int, _ to: Int) -> Bool = { _, _, _ in false }
    private var waiting: [(message: QBFTMessage, from: Int)] = []

    static func key(_ index: UInt8) throws -> PrivateKey { try PrivateKey([UInt8](repeating: index + 1, count: 32)) }

    init(validators: Int, epoch: UInt64 = 30_000, sections: [String: ConfigSection] = [:]) throws {
        keys = try (0..<validators).map { try Self.key(UInt8($0)) }
            .sorted { $0.publicKey.address < $1.publicKey.address }
        var genesis = Genesis.devnet(signers: [], timestamp: 1_000_000)
        QBFT.configure(&genesis, producers: keys.map(\.publicKey.address), period: 1)
        genesis.config.sections["qbft"]?.numbers["epochlength"] = epoch
        genesis.config.sections.merge(sections) { $1 }
        genesis.setAlloc([])
        chain = ChainStore(MemoryStore())
        rules = try #require(QBFTRules(genesis))
        try GenesisState.commit(genesis, into: chain)
        importer = ChainImporter(chain: chain, config: genesis.config, rules: rules, executor: TransferExecutor())
        builder = BlockBuilder(chain: chain, config: genesis.config, executor: TransferExecutor())
        let parent = try head()
        let set = try rules.validators(after: parent, chain: chain)
        agreements = keys.map { HeightAgreement(parent: parent, validators: set, key: $0) }
    }

    func head() throws -> ChainHead { try #require(try chain.head()) }

    func address(_ index: Int) -> Address { keys[index].publicKey.address }

    // MARK: Blocks

    /// A block on the head, not yet sealed.
    func block(by author: Address, vote: BFTExtraData.Vote? = nil) throws -> Block {
        let parent = try head()
        let validators = try rules.validators(after: parent, chain: chain).all
        var draft = BlockDraft(
            parent: parent.hash, timestamp: parent.timestamp + 1, author: author, validators: validators)
        var extra = BFTExtraData(validators: validators)
        extra.vote = vote
        draft.extraData = extra.rlp
        return try builder.build(on: parent, transactions: [], draft: draft).block
    }

    /// The block with the seals of these validators.
    func sealed(_ block: Block, by keys: [PrivateKey], round: UInt64 = 0) throws -> Block {
        let digest = try #require(block.header.bftDigest(round: round))
        return block.sealed(round: round, keys.map { $0.sign(digest) })
    }

    /// Adds a block to the chain; returns why that failed.
    func add(_ block: Block) -> ImportError.Reason? {
        importer.importBlocks([block], now: now).failure?.error.reason
    }

    // MARK: Agreement

    /// Calls a validator, then performs all resulting actions and deliveries until none remain.
    mutating func call(_ index: Int, _ body: (inout HeightAgreement) -> Void) throws {
        body(&agreements[index])
        try drainActions(index)
        while !waiting.isEmpty {
            let (message, from) = waiting.removeFirst()
            for to in agreements.indices where to != from && !isLost(message, from, to) { try deliver(message, to: to) }
        }
    }

    mutating func deliver(_ message: QBFTMessage, to index: Int) throws {
        switch verdict(on: message) {
        case .valid(let verified, let author): agreements[index].received(verified, by: author)
        case .offence(let kind, _): offences.append(kind)
        case .useless, .throttled, .unsigned: break
        }
        try drainActions(index)
    }

    func verdict(on message: QBFTMessage) -> MessageCheck.Verdict {
        let agreement = agreements[0]
        return MessageCheck(rules: rules, parent: agreement.parent, validators: agreement.validators, now: now)
            .verdict(on: message)
    }

    private mutating func drainActions(_ index: Int) throws {
        while !agreements[index].actions.isEmpty {
            switch agreements[index].actions.removeFirst() {
            case .entered: timers[index] = nil
            case .startTimer(let round): timers[index] = round
            case .build: agreements[index].built(try block(by: address(index)))
            case .judge(let block): agreements[index].judged(block.hash, isValid: true)
            case .save(let lock): agreements[index].saved(lockOf: lock.round)
            case .send(let message): waiting.append((message, index))
            case .inform: break
            case .commit(let block): committed[index] = block
            case .accuse(_, let kind, _): offences.append(kind)
            }
        }
    }

    mutating func beginAll() throws { for index in agreements.indices { try call(index) { $0.begin() } } }

    /// Expires all running timers.
    mutating func expireAll() throws {
        for (index, round) in timers.sorted(by: { $0.key < $1.key }) { try call(index) { $0.expired(round: round) } }
    }
}
