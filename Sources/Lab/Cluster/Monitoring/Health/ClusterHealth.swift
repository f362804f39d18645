import Foundation
import StarlingEthCrypto
import StarlingFaults
import StarlingLab
import StarlingPrimitives

/// Assesses a cluster as a whole: whether its chain has stalled and why, and which running nodes don't follow the
/// chain. The terminal, `starling cluster status` and the dashboard all show this one assessment.
struct ClusterHealth {
    /// Why a node that responds doesn't count as up.
    enum Condition: String {
        case cutOff = "cut off"
        case noPeers = "no peers"
        case behind, stalled
    }

    struct Assessment {
        /// The rows with their conditions.
        var rows: [StatusTable.Row]
        var stall: ChainStall?
        /// The groups of responding nodes that can reach each other. The main one, which has the most validators, is
        /// first.
        var components: [Set<Int>] = []
        var fork: ForkTree?
    }

    let consensus: ConsensusName
    /// The time between blocks in seconds.
    let blockTime: UInt64
    /// The lowercase validator address of each node; nil for a node without a validator key.
    var addresses: [String?]
    /// The number of blocks by which a healthy node may trail the highest head.
    var toleratedLag: UInt64 = 2
    var progress: ChainProgress = ChainProgress()

    /// The seconds without a block after which the chain counts as stalled: 5 block times, and at least 10 s.
    ///
    /// A consensus other than Clique and QBFT gets 10 block times, because its intervals may be random, as in proof of
    /// work.
    var stallThreshold: Double {
        let intervals: Double = if case .other = consensus { 10 } else { 5 }
        return blockTime == 0 ? .infinity : max(10, intervals * Double(blockTime))
    }

    /// - Parameter quorum: the validator set that a node has reported; nil for that of the genesis block.
    func assess(
        _ rows: [StatusTable.Row], quorum: ValidatorQuorum?, _ links: Connectivity, _ roster: Roster, at now: Date
    ) -> Assessment {
        let quorum: ValidatorQuorum = quorum ?? ValidatorQuorum(consensus, validators: addresses.compactMap(\.self))
        let members: Set<String> = Set(quorum.validators)
        let validators: Set<Int> = Set(addresses.indices.filter { addresses[$0].map(members.contains) ?? false })
        var result: Assessment = Assessment(rows: rows, components: components(rows, validators, links))
        let main: Set<Int> = result.components.first ?? []
        let reachable: Set<Int> = reachable(from: main, rows, links)
        let top: UInt64? = main.compactMap { rows[$0].height }.max()
        let seconds: Double = progress.secondsWithoutBlock(at: now)
        if seconds >= stallThreshold {
            let cause: StallCause = StallCause(
                consensus: consensus, quorum: quorum, validators: validators, connected: main, rows: rows,
                faults: links.faults, roster: roster)
            result.stall = ChainStall(height: top ?? progress.height, seconds: Int(seconds), cause: cause.text)
        }
        for (index, row) in rows.enumerated() {
            guard let height = row.height else { continue }
            if row.peers == 0, rows.count(where: { $0.state != .removed }) > 1 {
                result.rows[index].condition = .noPeers
            } else if !reachable.contains(index) {
                result.rows[index].condition = .cutOff
            } else if row.state == .syncing {
                continue
            } else if max(top ?? 0, height) - height > toleratedLag {
                result.rows[index].condition = .behind
            } else if result.stall != nil {
                result.rows[index].condition = .stalled
            }
        }
        return result
    }

    /// The nodes that can reach `main` despite the faults and the nodes that are down.
    ///
    /// Peer counts are ignored: they are briefly 0 while nodes start, and the polls that report them differ in age.
    private func reachable(from main: Set<Int>, _ rows: [StatusTable.Row], _ links: Connectivity) -> Set<Int> {
        let present: [Int] = rows.indices.filter { rows[$0].height != nil || rows[$0].level == .starting }
        return links.components(of: present).first { !$0.isDisjoint(with: main) } ?? []
    }

    private func components(_ rows: [StatusTable.Row], _ validators: Set<Int>, _ links: Connectivity) -> [Set<Int>] {
        let responding: [Int] = rows.indices.filter { rows[$0].height != nil }
        let alone: [Set<Int>] = responding.filter { rows[$0].peers == 0 }.map { [$0] }
        // Heights don't count, so that the main group doesn't change with each block.
        func rank(_ nodes: Set<Int>) -> (Int, Int, Int) {
            (nodes.intersection(validators).count, nodes.count, -(nodes.min() ?? 0))
        }
        return (links.components(of: responding.filter { rows[$0].peers > 0 }) + alone).sorted { rank($0) > rank($1) }
    }
}

extension ClusterHealth {
    /// - Parameter pollInterval: the seconds between two requests to one node, by which its reported head may be
    ///   outdated.
    init(_ layout: ClusterLayout, hasGeth: Bool, pollInterval: Double) {
        self.init(
            consensus: ConsensusName(title: layout.record.consensusName), blockTime: layout.record.blockTime,
            addresses: layout.nodes.map { $0.signerKey?.publicKey.address.checksummed.lowercased() })
        if hasGeth, layout.record.isProofOfStake { addresses.append(GethNode.feeRecipient.checksummed.lowercased()) }
        toleratedLag += UInt64(pollInterval) / max(1, blockTime)
    }
}
