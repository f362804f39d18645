import StarlingBlocks
import StarlingEthCrypto
import StarlingFaults
import StarlingJSONRPC
import StarlingLab
import StarlingPrimitives

/// Performs the node actions of a `ControlRun`, which need only the nodes' JSON-RPC and the cluster's control socket.
struct ChainOperator: Sendable {
    private let clients: [RPCClient?]
    private let ask: @Sendable (ControlRequest) async throws -> ControlReply

    init(_ clients: [RPCClient?], ask: @escaping @Sendable (ControlRequest) async throws -> ControlReply) {
        (self.clients, self.ask) = (clients, ask)
    }

    func perform(_ operation: NodeAction.Operation, at node: Int) async throws {
        switch operation {
        case .submit(let transaction): try await call(node, "eth_sendRawTransaction", [.data(transaction.encoded)])
        case .dropOnReorganization(let hashes):
            try await call(node, "admin_dropOnReorg", [.array(hashes.map { .data($0) })])
        case .signTwins(let block):
            let keys: [JSON] = clients.indices.map { .data(DevAccounts.signerKey($0).bytes) }
            try await call(node, "clique_reorganize", [.quantity(block.number), .data(block.hash), .array(keys)])
        case .orphan(let block):
            var request = ControlRequest(.orphan)
            (request.number, request.hash) = (block.number, block.hash.hex)
            _ = try await ask(request)
        case .advanceClocks(let seconds):
            var request = ControlRequest(.advance)
            request.number = seconds
            _ = try await ask(request)
        case .configure, .backUp, .restore, .resumeSigning, .vote, .setPeer, .setBan, .misbehave:
            throw Misstatement("only a playbook can do this")
        }
    }

    func call(_ node: Int, _ method: String, _ parameters: [JSON]) async throws {
        guard let client = clients.dropFirst(node).first ?? nil else {
            throw Misstatement("it isn't one of the cluster's own nodes")
        }
        do { _ = try await client.call(method, json: parameters, timeout: .seconds(60)) } catch {
            throw error is RPCClient.Failure ? error : Misstatement(NodeAction.unanswered)
        }
    }
}
