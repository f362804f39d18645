import StarlingEngines
import StarlingExecution
import StarlingGossip
import StarlingPrimitives
import StarlingStorage

/// The accounts of senders that entered the pool during a multi-block import, which didn't read those accounts.
///
/// Reading them can't wait for the next block: with stale nonces, the pool may have no executable transaction to
/// trigger one.
struct LateSenders: Sendable {
    private let head: Hash32
    private let addresses: [Address]
    private var accounts: [Address: PoolAccount] = [:]

    private init(head: Hash32, addresses: [Address]) {
        self.head = head
        self.addresses = addresses
    }

    /// Starts a job for the senders that an import has missed, if there are any.
    static func read(after result: ChainJobResult, _ transactions: Transactions, _ node: inout ChainContext) {
        guard result.outcome.changedAccounts == nil, result.hasState(of: node.head) else { return }
        read(transactions.senders.filter { result.accounts[$0] == nil }.sorted(), &node)
    }

    private static func read(_ addresses: [Address], _ node: inout ChainContext) {
        guard !addresses.isEmpty else { return }
        let acceptsContracts = node.configuration.executor?.contractEVM?.acceptsContracts ?? false
        node.run("read the accounts of new senders") { [head = node.head.hash, store = node.store] in
            var late = LateSenders(head: head, addresses: addresses)
            var state = try? WorldState(after: head, in: store)
            for address in addresses {
                late.accounts[address] = try? state?.poolAccount(address, acceptsContracts: acceptsContracts)
            }
            return .lateSenders(late)
        }
    }

    func apply(to transactions: inout Transactions, _ node: inout ChainContext) {
        guard head == node.head.hash else { return Self.read(addresses, &node) }
        transactions.updatePool(accounts: accounts, &node)
        transactions.gossip.update(accounts: accounts, pool: transactions.pool, now: node.now)
        if transactions.pool.readyCount > 0 { node.notifyConsensus(.transactionsReady, transactions.pool) }
    }
}
