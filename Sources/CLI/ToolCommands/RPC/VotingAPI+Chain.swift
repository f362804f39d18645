import StarlingJSONRPC
import StarlingPrimitives

// On-chain votes and validators. Other clients, or nodes without `eth`, serve only a part of this data.
extension VotingAPI {
    /// A change of the validators, and those that have voted for it in a block of this epoch.
    struct Tally {
        let address: Address
        let adds: Bool
        var voters: [Address] = []
    }

    static func address(_ json: JSON?) -> Address? { json?.string.flatMap { Address(hex: $0) } }

    func tallies(_ client: RPCClient) async -> [Tally] {
        let reply = try? await client.call(isClique ? "clique_getSnapshot" : "qbft_status")
        var tallies: [Tally] = []
        for vote in reply?.json["votes"]?.array ?? [] {
            guard let address = Self.address(vote["address"]), let voter = Self.address(vote["signer"]) else {
                continue
            }
            let adds = vote["authorize"] == .bool(true)
            if let index = tallies.firstIndex(where: { $0.address == address && $0.adds == adds }) {
                tallies[index].voters.append(voter)
            } else {
                tallies.append(Tally(address: address, adds: adds, voters: [voter]))
            }
        }
        return tallies
    }

    /// Returns the validators that have been silent since they missed their turn; nil if the node doesn't track that.
    func absentValidators(_ client: RPCClient) async -> [Address]? {
        isClique ? nil : try? await client.call("qbft_status").json["absent"]?.array?.compactMap(Self.address)
    }

    func head(_ client: RPCClient) async -> UInt64? {
        let text = try? await client.call("eth_blockNumber").json.string
        return text.flatMap { UInt64($0.dropFirst(2), radix: 16) }
    }

    /// Returns the proposers of the latest blocks, enough for each validator to have had a turn; nil if unknown.
    func recentProposers(_ client: RPCClient, validatorCount: Int) async -> Set<Address>? {
        // Clique's signers may seal out of turn.
        let count = UInt64(isClique ? 2 * validatorCount : validatorCount)
        guard let head = await head(client), head >= validatorCount else { return nil }
        var proposers: Set<Address> = []
        for number in (0..<min(count, head)).map({ head - $0 }) {
            let block = ["0x" + String(number, radix: 16)]
            let method = isClique ? "clique_getSnapshot" : "eth_getBlockByNumber"
            guard let reply = try? await client.call(method, block, flag: isClique ? nil : false).json else {
                return nil
            }
            if let proposer = Self.address(isClique ? reply["recents"]?["\(number)"] : reply["miner"]) {
                proposers.insert(proposer)
            }
        }
        return proposers
    }
}
