import StarlingBlocks
import StarlingJSONRPC

/// The validator set, and how many of its members the consensus needs to produce a block.
struct ValidatorQuorum: Sendable, Equatable {
    /// The validators' addresses in lowercase hexadecimal.
    let validators: [String]
    /// Nil if neither the cluster nor a node knows the quorum rule of the consensus.
    let needed: Int?
    /// The number that suffices whatever their weights; nil if it is `needed`.
    var sufficient: Int?
    /// The current QBFT round.
    let round: UInt64?

    /// - Parameter reported: the quorum of a custom consensus, according to a node.
    init(_ consensus: ConsensusName, validators: [String], round: UInt64? = nil, reported: Int? = nil) {
        self.validators = validators.map { $0.lowercased() }
        self.round = round
        switch consensus {
        case .qbft: needed = BFTExtraData.quorum(of: validators.count)
        // EIP-225: a signer may sign one of every `count / 2 + 1` consecutive blocks.
        case .clique: needed = validators.count / 2 + 1
        case .other: needed = reported
        }
    }

    /// Requests the current validator set, which votes may have changed since genesis. Returns nil if the node doesn't
    /// report one.
    static func request(_ consensus: ConsensusName, from client: RPCClient) async -> ValidatorQuorum? {
        var validators: [String] = []
        var round: UInt64?
        switch consensus {
        case .qbft:
            let status: JSON? = try? await client.call("qbft_status").json
            validators = status?["validators"]?.array?.compactMap { $0["address"]?.string } ?? []
            round = quantity(status?["round"]?.string)
        case .clique: validators = (try? await client.call("clique_getSigners").json.array?.compactMap(\.string)) ?? []
        case .other:
            let set: JSON? = try? await client.call("starling_validators").json
            guard let all = set?["validators"]?.array?.compactMap(\.string), !all.isEmpty else { return nil }
            func count(_ name: String) -> Int? { quantity(set?[name]?.string).map { Int(clamping: $0) } }
            var quorum = ValidatorQuorum(consensus, validators: all, reported: count("needed"))
            quorum.sufficient = count("sufficient")
            return quorum
        }
        return validators.isEmpty ? nil : ValidatorQuorum(consensus, validators: validators, round: round)
    }
}
