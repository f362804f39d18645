import Faults
import SansIO

/// One step in the faults of a `Combination`. Stages follow each other, starting while the backlog is mined.
struct FaultStage {
    let actions: [CombinationRun.Action]
    /// The minimum duration.
    let seconds: Int
    /// Whether it also lasts until the chain has advanced, provided that a quorum is connected.
    var awaitsBlocks: Bool = false

    /// Draws the stages. The draws don't depend on the features, so removing a feature keeps the timing of the others.
    static func stages(of network: CombinationNetwork, _ load: CombinationLoad) -> [FaultStage] {
        var random = NodeRandom(seed: network.combination.seed, stream: 0x6661_756c)
        // The first validator is the hub of a star.
        let victims = (1..<CombinationNetwork.validatorCount).shuffled(using: &random)
        let delay = FaultStage(actions: [], seconds: .random(in: 0...10, using: &random))
        // The longest outage is one that `/health` must report.
        let outage: Int = random.one(of: 3, 20, 100)
        let lost: Set<Int> = [victims[0], victims[1], network.firstRelay]

        /// Takes the quorum away, and then restores just enough for it.
        func disrupt(_ effect: Disruption.Effect, then groups: [Set<Int>]) -> [FaultStage] {
            [
                FaultStage(actions: [.disrupt([Disruption("outage", effect, [lost])])], seconds: outage),
                FaultStage(
                    actions: [.disrupt([Disruption("remainder", effect, groups)])], seconds: 10, awaitsBlocks: true),
                FaultStage(actions: [.disrupt([])], seconds: 5),
            ]
        }

        let node = network.nodes[victims[2]]
        let peers = node.staticPeers + node.bootnodes
        let reset = [false, true].map { adds in
            FaultStage(actions: peers.map { .setPeer(node: victims[2], peer: $0, adds: adds) }, seconds: 2)
        }
        let all: [(feature: ChaosFeature, stages: [FaultStage])] = [
            (.crashes, disrupt(.crash, then: [[victims[0], network.firstRelay]])),
            (.partitions, disrupt(.partition, then: victims.map { [$0] })),
            (.peerReset, reset),
            (
                .endlessTransaction,
                [FaultStage(actions: [.submit(load.endless, mayBeRefused: true)], seconds: 10, awaitsBlocks: true)]
            ),
        ]
        return [delay] + all.shuffled(using: &random).filter { network.has($0.feature) }.flatMap(\.stages)
    }
}
