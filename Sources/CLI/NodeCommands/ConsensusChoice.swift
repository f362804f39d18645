import StarlingBlocks
package import StarlingCommandSupport
package import StarlingEngines
package import StarlingEthCrypto
package import StarlingExecution
package import StarlingGenesis

/// The consensus engine and the executor for a network. If no consensus plugin fits its genesis, the engine is
/// `Follow`, for chains whose fork choice comes from outside the node.
package struct ConsensusChoice {
    package let consensus: any ConsensusDriver
    let executor: (any BlockExecutor)?

    /// Whether blocks are decided by a beacon chain or by proof of work, which the node can't verify itself.
    var isFollowing: Bool { consensus is Follow }

    /// - Parameters:
    ///   - key: the validator key; nil for a node that produces no blocks.
    ///   - executor: executes blocks.
    ///   - keepsUnexecuted: whether a node with `Follow` stores blocks without executing them.
    package init(
        _ network: NetworkDefinition, key: PrivateKey?, executor: any BlockExecutor = EVMExecutor(),
        keepsUnexecuted: Bool = false
    ) throws(SetupError) {
        for plugin in Program.plugins {
            if let obstacle = plugin.obstacleOfFaultBound(in: network.genesis)
                ?? plugin.obstacleOfWeights(in: network.genesis)
            {
                throw SetupError("Starling can't follow the \(plugin.title) chain of \(network.name): \(obstacle)")
            }
            guard let consensus = plugin.init(genesis: network.genesis, key: key) else { continue }
            (self.consensus, self.executor) = (consensus, executor)
            return
        }
        for plugin in Program.plugins {
            guard let obstacle = plugin.validate(genesis: network.genesis) else { continue }
            throw SetupError("Starling can't follow the \(plugin.title) chain of \(network.name): \(obstacle)")
        }
        guard let follower = Follow(genesis: network.genesis, key: key) else {
            throw SetupError(Self.obstacle(network, isSealing: key != nil))
        }
        (consensus, self.executor) = (follower, keepsUnexecuted ? nil : executor)
    }

    /// Returns the error message for a network that no consensus plugin supports.
    private static func obstacle(_ network: NetworkDefinition, isSealing: Bool) -> String {
        let known = Program.pluginNames
        // Besu's `transitions` is a section of the config too, but names no consensus.
        let sections = network.genesis.config.fileSections.keys.filter { $0.lowercased() != "transitions" }.sorted()
        if let name = sections.first(where: { !known.contains($0) }) {
            return
                "\(network.name) uses the consensus \(name), but this binary supports only "
                + "\(known.joined(separator: ", ")): run the chain with a client that supports it, or create a "
                + "new one with '\(Program.name) genesis new'"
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
