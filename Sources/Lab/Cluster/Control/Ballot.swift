import StarlingEngines

/// The JSON-RPC methods with which validators vote.
struct Ballot {
    let consensus: ConsensusName
    var propose: String { consensus == .clique ? "clique_propose" : "qbft_proposeValidatorVote" }
    var discard: String { consensus == .clique ? "clique_discard" : "qbft_discardValidatorVote" }

    /// Whether the consensus admits and removes validators without a vote: proof of stake and proof of work.
    static func isUnneeded(_ status: ControlReply) -> Bool {
        [NewGenesis.proofOfStake, ProofOfWork.title].contains(status.consensus)
    }

    /// Nil if the consensus needs no vote. Throws if the cluster can't change its validators.
    init?(_ status: ControlReply, remedy: String) throws(ClusterError) {
        let title = status.consensus ?? ""
        if Self.isUnneeded(status) { return nil }
        consensus = ConsensusName(title: title)
        guard [.clique, .qbft].contains(consensus) else {
            throw .control("the cluster can't change the validators of the consensus \(title); \(remedy)")
        }
    }
}
