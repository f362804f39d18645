package import StarlingBlocks
import StarlingEngines

extension Scenario {
    package var isProofOfStake: Bool { consensus is ProofOfStake.Type }

    /// The fork of the genesis block in the simulator; nil for London.
    package var simulatedFork: Fork? { fork ?? (isProofOfStake ? .osaka : nil) }
}
