import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingLab
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingStorage

// Measures transaction floods by adversaries with funded accounts.
extension ScenarioRun {
    /// The number of blocks in which a transaction of a user should be included.
    private static let patience = 5.0

    /// Returns the fees that the attackers have paid, and how many users' transactions were mined; nil without funded
    /// adversaries.
    func flood(_ running: [SimulatedNode]) -> Report.Flood? {
        let senders = network.roles.keys.sorted().flatMap(network.spamAccounts).map(\.publicKey.address)
        guard !senders.isEmpty,
            let node = running.max(by: { $0.chain.status.head.number < $1.chain.status.head.number })
        else { return nil }
        let store = ChainStore(node.store)
        guard var state = try? WorldState(after: node.chain.status.head.hash, in: store) else { return nil }
        var flood = Report.Flood()
        var paid = UInt256.zero
        for sender in senders {
            guard let account = try? state.account(sender) else { continue }
            // The attackers transfer funds to each other, so only the sum over all accounts equals the fees.
            paid = paid &+ PoolSquatter.balance &- account.balance
            flood.mined += Int(clamping: account.nonce)
        }
        let gwei = paid.dividedBy(1_000_000_000)?.quotient.uint64 ?? 0
        flood.ether = Double(gwei) / 1e9
        let last = elapsed - Self.patience * Double(scenario.period)
        for (hash, item) in transactions.items where (item.sent - start).inSeconds <= last {
            flood.users += 1
            let location = try? store.transactionLocation(hash)
            if location != nil { flood.included += 1 }
        }
        return flood
    }
}
