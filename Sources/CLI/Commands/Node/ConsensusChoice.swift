import Chain
import Consensus
import EthCrypto
import Execution
import Networks

/// How the program keeps the chain of a network: by one of its consensus and with execution, or else by following blocks that
/// are decided elsewhere.
struct ConsensusChoice {
    let consensus: any ConsensusDriver
    let executor: (any BlockExecutor)?

    /// Whether blocks are decided by a beacon chain or by proof of work, which this program can't check.
    var isFollowing: Bool { consensus is Follow }

    /// - Parameters:
    ///   - key: the key to make blocks with; nil for a node that makes none.
    ///   - executor: executes blocks.
    ///   - keepsUnexecuted: whether blocks that are decided elsewhere are kept as they are.
    init(
        _ network: NetworkDefinition, key: PrivateKey?, executor: any BlockExecutor = EVMExecutor(),
        keepsUnexecuted: Bool = false
    ) throws(SetupError) {
        for plugin in StarlingProgram.plugins {
            if let obstacle = plugin.obstacleOfWeights(in: network.genesis) {
                throw SetupError("Starling can't follow the \(plugin.title) chain of \(network.name): \(obstacle)")
            }
            guard let consensus = plugin.init(genesis: network.genesis, key: key) else { continue }
            (self.consensus, self.executor) = (consensus, executor)
            return
        }
        for plugin in StarlingProgram.plugins {
            guard let obstacle = plugin.validate(genesis: network.genesis) else { continue }
            throw SetupError("Starling can't follow the \(plugin.title) chain of \(network.name): \(obstacle)")
        }
        guard let follower = Follow(genesis: network.genesis, key: key) else {
            throw SetupError(Self.obstacle(network, isSealing: key != nil))
        }
        (consensus, self.executor) = (follower, keepsUnexecuted ? nil : executor)
    }

    /// Why none of the program's consensus fits a network.
    private static func obstacle(_ network: NetworkDefinition, isSealing: Bool) -> String {
        let known = StarlingProgram.pluginNames
        // Besu's changes of settings are a section too.
        let sections = network.genesis.config.fileSections.keys.filter { $0.lowercased() != "transitions" }.sorted()
        if let name = sections.first(where: { !known.contains($0) }) {
            return
                "\(network.name) uses the consensus \(name), but this binary supports only "
                + "\(known.joined(separator: ", ")): run the chain with a client that supports it, or create a "
                + "new one with '\(StarlingProgram.name) genesis new'"
        }
        if let name = sections.first {
            return "the genesis of \(network.name) lacks a field that the consensus \(name) requires"
        }
        return isSealing
            ? "\(network.name) uses proof of stake or proof of work, so this node can't seal blocks: remove "
                + "--mine and --miner.key"
            : "the genesis of \(network.name) configures none of the supported consensus implementations: \(known.joined(separator: ", "))"
    }
}
