import ArgumentParser
import StarlingCommandSupport
import StarlingJSONRPC

/// The JSON-RPC methods with which a consensus lists its validators and takes votes.
struct VotingAPI {
    /// The name of the consensus, as in a genesis file.
    let consensus: String
    let validators: String
    let pendingVotes: String
    let propose: String
    let discard: String

    var isClique: Bool { consensus == "clique" }

    /// IBFT 2 is for Besu nodes; Starling doesn't run that consensus itself.
    private static let all: [VotingAPI] = [
        VotingAPI(
            consensus: "clique", validators: "clique_getSigners", pendingVotes: "clique_proposals",
            propose: "clique_propose", discard: "clique_discard"),
        besu("qbft", namespace: "qbft"), besu("ibft2", namespace: "ibft"),
    ]

    private static func besu(_ consensus: String, namespace: String) -> VotingAPI {
        VotingAPI(
            consensus: consensus, validators: "\(namespace)_getValidatorsByBlockNumber",
            pendingVotes: "\(namespace)_getPendingVotes", propose: "\(namespace)_proposeValidatorVote",
            discard: "\(namespace)_discardValidatorVote")
    }

    /// Returns the API that a node serves, and the validators of its next block.
    static func detect(at target: RPCTarget) async throws -> (api: VotingAPI, validators: [JSON]) {
        try await target.withClient { client in
            for api in all {
                do {
                    let latest = try await client.call(api.validators, ["latest"]).json.array ?? []
                    // Clique lists the signers after a block; the others list those that sealed it.
                    let next = api.isClique ? nil : try? await client.call(api.validators, ["pending"]).json.array
                    return (api, next ?? latest)
                } catch let error as RPCClient.Failure where isMissingMethod(error) {
                    continue
                }
            }
            throw CleanExit.failure(
                "starling: the node at \(target.endpoint.name) serves no validator API. If its chain uses Clique, QBFT or IBFT 2, add "
                    + "clique, qbft or ibft to the node's --http.api, or pass its data directory with --rpc")
        }
    }

    /// Whether the error is how Starling, go-ethereum or Besu reports an unknown or disabled method.
    private static func isMissingMethod(_ error: RPCClient.Failure) -> Bool {
        ["does not exist", "Method not found", "Method not enabled"].contains { error.description.contains($0) }
    }
}
