import Chain
import DevP2P
import EthCrypto
import EthNode
import Execution
import Gossip
import NodeCore
import Primitives
import Simulator
import Storage
import Synchronization

/// The accounts that send a scenario's transactions, and the answers that they get. Each always uses the same node, so that its
/// transactions keep their order.
final class Users: Sendable {
    private struct State {
        var turns = 0
        /// The next nonce of each account.
        var nonces: [UInt64]
        /// Of each account, the number of transactions that were acknowledged before any was refused.
        var acknowledged: [UInt64]
        var refusals: [String: Int] = [:]
    }

    private let network: ScenarioNetwork
    private let gateways: [Int]
    private let state: Mutex<State>

    init(_ network: ScenarioNetwork) {
        (self.network, gateways) = (network, network.scenario.gateways)
        let zeros = [UInt64](repeating: 0, count: network.accounts.count)
        state = Mutex(State(nonces: zeros, acknowledged: zeros))
    }

    /// The number of refused transactions by reason.
    var refusals: [String: Int] { state.withLock { $0.refusals } }

    /// The next account sends a transaction, unless its node is away.
    ///
    /// - Returns: the number of turns so far.
    func takeTurn(in simulation: Simulation, _ ledger: Ledger) -> Int {
        let turn = state.withLock { state in
            defer { state.turns += 1 }
            return state.turns
        }
        let account = turn % network.accounts.count
        guard let node = simulation.nodes.dropFirst(gateway(of: account)).first, node.isRunning, !node.isPaused else {
            return turn + 1
        }
        let nonce = state.withLock { state in
            defer { state.nonces[account] += 1 }
            return state.nonces[account]
        }
        let transaction = network.transaction(nonce, from: account)
        ledger.begin(transaction.hash, now: simulation.now)
        simulation.handle(submission(transaction, nonce, account), at: node)
        return turn + 1
    }

    /// Gives a node that has started again what its users had sent, as `TransactionJournal` does in a process.
    func restore(_ node: SimulatedNode, in simulation: Simulation) {
        guard gateways.contains(node.index), network.scenario.load != nil else { return }
        for (account, mined) in nonces(at: node).enumerated() where gateway(of: account) == node.index {
            for nonce in stride(from: mined, to: state.withLock { $0.nonces[account] }, by: 1) {
                simulation.handle(submission(network.transaction(nonce, from: account), nonce, account), at: node)
            }
        }
    }

    /// The number of acknowledged transactions, and of those that a node's chain lacks.
    func count(at node: SimulatedNode) -> (acknowledged: Int, lost: Int) {
        let acknowledged = state.withLock { $0.acknowledged }
        let lost = zip(acknowledged, nonces(at: node)).map { $0 - min($0, $1) }
        return (Int(acknowledged.reduce(0, +)), Int(lost.reduce(0, +)))
    }

    private func gateway(of account: Int) -> Int { gateways[account % gateways.count] }

    private func nonces(at node: SimulatedNode) -> [UInt64] {
        var world = try? WorldState(after: node.chain.status.head.hash, in: ChainStore(node.store))
        return network.accounts.map { (try? world?.account($0.publicKey.address))?.nonce ?? 0 }
    }

    private func submission(_ transaction: Transaction, _ nonce: UInt64, _ account: Int) -> NodeInput {
        let receiver = ReplyTo<Result<Hash32, PoolError>?> { [self] answer in
            state.withLock { state in
                switch answer {
                case .success?: if state.acknowledged[account] == nonce { state.acknowledged[account] += 1 }
                case .failure(let error)?: state.refusals["\(error)", default: 0] += 1
                case nil: break
                }
            }
        }
        return .submit(transaction, receiver)
    }
}
