import StarlingBlocks
import StarlingEthRPC
import StarlingJSONRPC
import StarlingPrimitives
import StarlingStorage

// The methods by which tools recognize a development chain.
extension RPCMethod {
    static let metadata: [RPCMethod] = list(
        named("anvil_nodeInfo", parameters: [], "Returns the head, the hard fork and the next block's fees.") {
            (chain, _, context) async throws(RPCError) in
            await chain.nodeInfo(gasPrice: try await context.suggestedGasPrice())
        },
        named(
            "hardhat_metadata", "anvil_metadata", parameters: [],
            "Returns the client version, the chain ID, the head, and an ID that changes at each start and reset."
        ) { (chain, _, context) async throws(RPCError) in await chain.metadata(clientID: context.node.profile.clientID)
        })
}

extension DevelopmentChain {
    fileprivate func nodeInfo(gasPrice: UInt256) -> JSON {
        let next = nextBlock
        let fork = String(describing: config.fork(number: head.number, time: head.timestamp))
        let environment: JSON = [
            "baseFee": .quantity(next.baseFee ?? .zero), "chainId": .number("\(config.chainID)"),
            "gasLimit": .quantity(next.gasLimit ?? head.header.gasLimit), "gasPrice": .quantity(gasPrice),
        ]
        return [
            "currentBlockNumber": .quantity(head.number), "currentBlockTimestamp": .number("\(head.timestamp)"),
            "currentBlockHash": .data(head.hash), "hardFork": .string(fork.prefix(1).uppercased() + fork.dropFirst()),
            "transactionOrder": "fees", "environment": environment,
            "forkConfig": ["forkUrl": nil, "forkBlockNumber": nil, "forkRetryBackoff": nil],
        ]
    }

    fileprivate func metadata(clientID: String) -> JSON {
        let saved = snapshots.map {
            JSON.Member(UInt256($0.id).hexQuantity, [.number("\($0.head.number)"), .data($0.head.hash)])
        }
        return [
            "clientVersion": .string(clientID), "chainId": .number("\(config.chainID)"),
            "instanceId": .data(instanceID),
            "latestBlockNumber": .number("\(head.number)"), "latestBlockHash": .data(head.hash),
            "snapshots": .object(saved),
        ]
    }
}
