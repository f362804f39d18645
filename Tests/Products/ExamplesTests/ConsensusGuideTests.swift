import Starling
import Testing

/// The engine of the snippets in docs/guides/bft-consensus.md. It builds a block when the pool has transactions, with the senders in descending order.
private struct Ordering: ConsensusPlugin {
    typealias Message = NoMessages
    /// The senders of a fetched block's transactions.
    typealias Event = [Address]
    static let name = CapabilityName("ordering", version: 1)
    static let versions: [UInt64] = []

    struct Rules: ConsensusRules {
        func author(of header: Header) -> Address { header.beneficiary }

        func verify(_ header: Header, parent: ChainHead, chain: ChainStore, now: Instant) -> VerifiedHeader {
            VerifiedHeader(author: header.beneficiary)
        }
    }

    let rules = Rules()
    var chain = ChainPort()
    let author: Address = DevAccounts.address(9)
    var producer: Address? { author }

    init?(genesis: Genesis, key: PrivateKey?) {}

    mutating func transactionsReady(_ node: inout CapabilityContext<Self>) { node.deadline = node.now + .seconds(1) }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) { chain.listTransactions() }

    mutating func transactionsListed(_ list: [RecoveredTransaction], _ node: inout CapabilityContext<Self>) {
        var draft = BlockDraft(parent: chain.head.hash, timestamp: node.unixTime.unixSeconds, author: author)
        draft.transactions = list.sorted { $0.sender > $1.sender }.map(\.transaction)
        draft.allowsSkipping = true
        chain.build(draft)
    }

    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {
        if case .built(let built, _) = response { chain.commit(built.block) }
        if case .committed(let block, nil) = response { chain.fetch(block.hash) }
    }

    mutating func blockFetched(_ hash: Hash32, isStored: Bool, _ node: inout CapabilityContext<Self>) {
        guard isStored else { return }
        node.run("read the senders") { [store = chain.store] in
            (try? store.block(hash)?.transactions.map { try $0.sender() }) ?? []
        }
    }

    mutating func jobCompleted(_ senders: [Address], _ node: inout CapabilityContext<Self>) { node.emit(senders) }
}

@Suite("docs/guides/bft-consensus.md", .timeLimit(.minutes(1)))
struct ConsensusGuideTests {
    @Test func aBlockHasAsManyTransactionsAsFitInTheEnginesOrder() throws {
        var genesis = Genesis.devnet()
        genesis.gasLimit = 50_000
        Ordering.configure(&genesis, producers: [DevAccounts.address(9)], period: 1)
        let simulation = Simulation(seed: 1)
        let node = try simulation.add(
            ChainNodeConfiguration(
                key: DevAccounts.nodeKey(0), clientID: "node", genesis: genesis, networkID: genesis.config.chainID,
                consensus: try #require(Ordering(genesis: genesis, key: nil)), executor: TransferExecutor(),
                advertisedIP: .v4(0x0a00_0001), udpPort: 30303, tcpPort: 30303))
        for account in 0..<3 {
            let transfer = LegacyTransaction(nonce: 0, gasPrice: 30_000_000_000, gasLimit: 21_000, to: .zero)
            simulation.handle(
                .submit(transfer.signed(by: DevAccounts.key(account), chainID: genesis.config.chainID)), at: node)
        }
        simulation.run(for: .seconds(3))
        let senders = (0..<3).map { DevAccounts.address($0) }.sorted(by: >)
        let blocks = node.events.compactMap { event -> [Address]? in
            if case .capability(_, let senders as [Address]) = event { senders } else { nil }
        }
        #expect(blocks.first == Array(senders.prefix(2)), "\(node.events)")
    }
}
