import Faults
import SansIO

/// One step in the fault sequence of a `Combination`. Stages run one after another, starting during the backlog.
struct FaultStage {
    let actions: [CombinationRun.Action]
    /// The minimum duration, in seconds.
    let seconds: Int
    /// Whether the stage also waits for new blocks, provided that a quorum is connected.
    var awaitsBlocks: Bool = false
    /// The number of blocks that `awaitsBlocks` waits for.
    var blocks: UInt64 = 3
    /// The stages to repeat before this one, as long as no node has been restored.
    var retries: [FaultStage] = []

    /// Draws the stages. The draws don't depend on the features, so removing a feature keeps the timing of the others.
    static func stages(of network: CombinationNetwork, _ load: CombinationLoad) -> [FaultStage] {
        var random = NodeRandom(seed: network.combination.seed, stream: 0x6661_756c)
        // The first validator is the hub of a star.
        let victims = (1..<CombinationNetwork.validatorCount).shuffled(using: &random)
        let delay = FaultStage(actions: [], seconds: .random(in: 0...10, using: &random))
        // The longest outage is one that `/health` must report.
        let outage: Int = random.one(of: 3, 20, 100)
        let lost: Set<Int> = [victims[0], victims[1], network.firstRelay]

        /// Returns stages that break the quorum, then leave exactly a quorum available, and finally end the fault.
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
        // A node refuses to ban its sentries and other trusted nodes.
        let banned = node.isHidden ? [] : peers.filter { $0 != victims[2] }
        let reset = [false, true].map { adds in
            let changes: [CombinationRun.Action] = peers.map { .setPeer(node: victims[2], peer: $0, adds: adds) }
            let bans: [CombinationRun.Action] = banned.map { .setBan(node: victims[2], peer: $0, bans: !adds) }
            return FaultStage(actions: adds ? bans + changes : changes + bans, seconds: 2)
        }
        let all: [(feature: ChaosFeature, stages: [FaultStage])] = [
            (.crashes, disrupt(.crash, then: [[victims[0], network.firstRelay]])),
            (.partitions, disrupt(.partition, then: victims.map { [$0] })),
            (.peerReset, reset),
            (.restores, restores(&random)),
            (
                .endlessTransaction,
                [FaultStage(actions: [.submit(load.endless, mayBeRefused: true)], seconds: 10, awaitsBlocks: true)]
            ),
        ]
        // The faulty validator comes last, because it never recovers. It is neither the star's hub nor the `retiree`.
        let faulty: Int = random.one(of: 1, 2)
        let misbehaviour = [
            FaultStage(actions: [.misbehave(node: faulty)], seconds: 0, awaitsBlocks: true, blocks: 16),
            FaultStage(actions: [.disrupt([Disruption("faulty", .crash, [[faulty]])])], seconds: 0, awaitsBlocks: true),
        ]
        return [delay] + all.shuffled(using: &random).filter { network.has($0.feature) }.flatMap(\.stages)
            + (network.has(.faultyValidator) ? misbehaviour : [])
    }

    /// Returns stages that back up and restore a random set of validators, and restart them in random order. At first
    /// they may be able to reach only each other.
    private static func restores(_ random: inout NodeRandom) -> [FaultStage] {
        let order = (0..<CombinationNetwork.validatorCount).shuffled(using: &random)
        let nodes = order.prefix(random.one(of: 1, 2, 3, 3, 4, 4))
        let cut = random.chance(0.6) ? [Disruption("apart", .partition, [Set(nodes)])] : []
        func stop(_ down: ArraySlice<Int>) -> [Disruption] {
            down.isEmpty ? [] : [Disruption("restore", .crash, [Set(down)])]
        }
        var stages = nodes.map { FaultStage(actions: [.backUp(node: $0)], seconds: random.one(of: 0, 3)) }
        stages.append(FaultStage(actions: [], seconds: 0, awaitsBlocks: true))
        stages.append(FaultStage(actions: [.disrupt(stop(nodes))], seconds: 5))
        let restorations: [CombinationRun.Action] = nodes.map {
            .restore(node: $0, random.one(of: .backup, .emptyDirectory, .backupElsewhere))
        }
        stages.append(FaultStage(actions: restorations, seconds: 0))
        for count in 1...nodes.count {
            let seconds: Int = count == nodes.count ? 50 : random.one(of: 0, 4)
            stages.append(FaultStage(actions: [.disrupt(cut + stop(nodes.dropFirst(count)))], seconds: seconds))
        }
        // Leaves time for a sample that shows that the quorum is back.
        stages.append(FaultStage(actions: [.disrupt([])], seconds: 5))
        return stages + [
            FaultStage(actions: [], seconds: 0, awaitsBlocks: true, retries: Array(stages.dropFirst(nodes.count)))
        ]
    }
}
