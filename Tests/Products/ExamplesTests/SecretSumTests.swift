import StarlingP2P
import Testing

@testable import starling_secret_sum

@Suite("Examples/SecretSum", .serialized, .timeLimit(.minutes(3)))
struct SecretSumTests {
    let parties: [Party] = [Party(), Party(), Party()]

    /// Runs a node for each party, connected only to the first one.
    private func withNodes(_ nodes: [P2PNode] = [], _ body: ([P2PNode]) async throws -> Void) async throws {
        guard nodes.count < parties.count else { return try await body(nodes) }
        try await P2PNode.run(parties[nodes.count].messages, settings: P2PSettings(host: "127.0.0.1")) { node in
            if let first = nodes.first { try await node.connect(first.enode) }
            try await withNodes(nodes + [node], body)
        }
    }

    private func start(_ secrets: [UInt64], on nodes: [P2PNode], timeout: Duration) -> [Task<UInt64, any Error>] {
        secrets.enumerated().map { index, secret in
            let others = Set(nodes.map(\.id)).subtracting([nodes[index].id])
            return Task { try await parties[index].sum(secret, with: others, on: nodes[index], timeout: timeout) }
        }
    }

    @Test func everyPartyLearnsTheSumAndReceivesNoSecret() async throws {
        try await withNodes { nodes in
            for (party, task) in zip(parties, start([5, 70, 900], on: nodes, timeout: .seconds(60))) {
                let sum = try await task.value
                let seen = await party.received.values.flatMap(\.values)
                #expect(sum == 975 && seen.count == 4 && seen.allSatisfy { $0 > 975 })
            }
        }
    }

    @Test func aPartyThatDropsOutIsNamed() async throws {
        try await withNodes { nodes in
            await nodes[2].stop()
            for task in start([5, 70], on: nodes, timeout: .seconds(4)) {
                await #expect(throws: Dropout(round: .share, parties: [nodes[2].id])) { try await task.value }
            }
        }
    }
}
