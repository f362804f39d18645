import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingEthWire
import StarlingExecution
import StarlingGossip
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage

/// The transaction pool: 100,000 transactions in three orders, all checks of one, and what it takes to publish it.
enum PoolFigures {
    static let group = "pool"
    private static let senders = 1_000
    private static let each = 100
    private static let peers = 50
    private static let now = Instant(unixSeconds: 1_760_000_000)
    private static let gwei: UInt64 = 1_000_000_000

    private struct Sender {
        let key: PrivateKey
        let address: Address
    }

    static func all() throws -> [Figure] {
        var random = NodeRandom(seed: 43)
        let senders = (0..<senders).map { _ in
            let key = PrivateKey.generate(using: &random)
            return Sender(key: key, address: key.publicKey.address)
        }
        let genesis = genesis(senders)
        let store = ChainStore(MemoryStore())
        _ = try GenesisState.commit(genesis, into: store)
        guard let head = try store.head() else { return [] }
        // By nonce, and for each nonce all senders; the price rises with each.
        let transactions = (0..<each).flatMap { nonce in
            senders.enumerated().map { index, sender in
                (transfer(UInt64(nonce), price: UInt64(nonce * senders.count + index), by: sender.key), sender.address)
            }
        }
        let rules = PoolHead(after: head.header, config: genesis.config, nextTime: now.unixSeconds)
        return try orders(transactions, rules) + checks(transactions, head, store, genesis.config, rules)
            + published(transactions, rules)
    }

    private static func genesis(_ senders: [Sender]) -> Genesis {
        var genesis = Genesis.devnet(timestamp: now.unixSeconds)
        let funds = GenesisAccount(balance: UInt256(1_000_000_000_000_000_000) &* 1_000)
        genesis.setAlloc(senders.map { GenesisAllocation(address: $0.address, account: funds) })
        return genesis
    }

    private static func transfer(_ nonce: UInt64, price: UInt64, by key: PrivateKey) -> Transaction {
        DynamicFeeTransaction(
            chainID: Genesis.devnetChainID, nonce: nonce, maxPriorityFeePerGas: UInt256(gwei + price),
            maxFeePerGas: UInt256(10 * gwei + price), gasLimit: 21_000, to: DevAccounts.address(1), value: 1
        ).signed(by: key)
    }

    private static func candidate(_ transaction: Transaction, _ sender: Address) -> PoolCandidate {
        let account = PoolAccount(nonce: 0, balance: UInt256(1_000_000_000_000_000_000) &* 1_000)
        return PoolCandidate(PooledTransaction(transaction), sender: sender, account: account)
    }

    // MARK: Orders

    private static func orders(_ transactions: [(Transaction, Address)], _ rules: PoolHead) -> [Figure] {
        var limits = PoolLimits()
        (limits.maxCount, limits.maxQueued, limits.maxQueuedPerSender) = (200_000, 200_000, each)
        var half = limits
        half.maxCount = transactions.count / 2
        let all = transactions.map { candidate($0.0, $0.1) }
        // The cheapest first, into a pool that has room for half: each of the second half displaces another.
        let orders: [(name: String, candidates: [PoolCandidate], limits: PoolLimits)] = [
            ("in the order of arrival", all, limits), ("in reverse", all.reversed(), limits),
            ("by rising price, into a pool for half of them", all, half),
        ]
        return orders.map { name, candidates, limits in
            let timing = time(rounds: 5, preparing: { TransactionPool(head: rules, limits: limits) }) { pool in
                for candidate in candidates { _ = try? pool.add(candidate, now: now) }
            }
            return Figure(
                group, "\(transactions.count) transactions \(name): each", timing, per: Double(candidates.count),
                unit: "us")
        }
    }

    // MARK: Checks

    /// What a node does for a transaction of a peer, from the signature to the pool, beside the signature alone.
    private static func checks(
        _ transactions: [(Transaction, Address)], _ head: ChainHead, _ store: ChainStore, _ config: ChainConfig,
        _ rules: PoolHead
    ) throws -> [Figure] {
        let batch = transactions.prefix(senders).map(\.0)
        var context = BlockContext(head.header, author: Address())
        context.number += 1
        let timings = race([
            { count in
                for index in 0..<count { keep(try? batch[index % batch.count].sender()) }
            },
            { count in
                var pool = TransactionPool(head: rules)
                guard var state = try? WorldState(after: head.hash, in: store),
                    let accounts = WorldState.accounts(of: head, in: store)
                else { return }
                for index in 0..<count {
                    if index % batch.count == 0 { pool = TransactionPool(head: rules) }
                    let transaction = batch[index % batch.count]
                    guard (try? pool.check(transaction)) != nil, let sender = try? transaction.sender(),
                        let account = try? accounts(sender)
                    else { continue }
                    try? TransferExecutor().check(
                        RecoveredTransaction(transaction, sender: sender), on: &state, in: context, config: config)
                    keep(
                        try? pool.add(
                            PoolCandidate(PooledTransaction(transaction), sender: sender, account: account), now: now))
                }
            },
        ])
        return [
            Figure(
                group, "a transaction checked and added", timings[1], besides: "bare: 1 recovery", timings[0],
                unit: "us", goal: .ratio(1 / 1.3))
        ]
    }

    // MARK: Publishing

    /// The bytes of all messages that leave a node for a transaction, before compression.
    private static func published(_ transactions: [(Transaction, Address)], _ rules: PoolHead) throws -> [Figure] {
        var random = NodeRandom(seed: 44)
        let keys = (0...peers).map { _ in PrivateKey.generate(using: &random).publicKey }
        var pool = TransactionPool(head: rules)
        var gossip = TransactionGossip(localID: keys[peers].nodeID, random: random)
        for index in 0..<peers {
            let peer = Peer(
                connection: ConnectionID(rawValue: UInt64(index)), id: keys[index].nodeID, publicKey: keys[index],
                isInbound: false, clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
            gossip.peerJoined(peer, pool: pool, now: now)
        }
        var (time, bytes, size) = (now, 0, 0)
        func count() {
            for case .send(let message, let receivers) in gossip.takeActions() {
                var writer = RLPWriter()
                message.encode(version: EthVersion.newest.number, into: &writer)
                bytes += writer.bytes.count * receivers.count
            }
        }
        // A hundred a second.
        for (transaction, sender) in transactions.prefix(senders) {
            time = time + .milliseconds(10)
            size += transaction.size
            let ready = try pool.add(candidate(transaction, sender), now: time).promoted
            gossip.added(ready, pool: pool, now: time)
            while let due = gossip.deadline, due <= time { gossip.deadlineReached(pool: pool, now: time) }
            count()
        }
        while let due = gossip.deadline { gossip.deadlineReached(pool: pool, now: due) }
        count()
        let name = "a transaction of \(size / senders) B published to \(peers) peers"
        return [Figure(group, name, Double(bytes) / Double(senders), "B")]
    }
}
