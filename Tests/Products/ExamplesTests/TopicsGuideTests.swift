import StarlingTesting
import Testing

private struct Bid: P2PMessage { let amount: Int }

/// The code of docs/guides/topics.md.
@Suite("The guide to topics", .timeLimit(.minutes(1)))
struct TopicsGuideTests {
    private func bid(on node: P2PNode) async throws {
        struct Bid: P2PMessage { let amount: Int }

        let bids = try await node.subscribe(to: "bids", of: Bid.self)
        _ = await bids.events.first { $0.kind == .joined }
        try await bids.publish(Bid(amount: 5))
        for await bid in bids { print(bid.value.amount, "from", bid.peer.id, "after", bid.dropped, "missed") }
    }

    private func withPair(_ body: (P2PNode, P2PNode) async throws -> Void) async throws {
        try await P2PNode.run("auction", settings: P2PSettings(host: "127.0.0.1")) { node in
            try await P2PNode.run("auction", settings: P2PSettings(host: "127.0.0.1")) { other in
                try await other.connect(node.enode)
                try await body(node, other)
            }
        }
    }

    @Test func aMessagePublishedAfterJoiningArrives() async throws {
        try await withPair { node, other in
            let bidder = Task { try await bid(on: other) }
            defer { bidder.cancel() }
            let bids = try await node.subscribe(to: "bids", of: Bid.self)
            #expect(await bids.makeAsyncIterator().next()?.value.amount == 5)
        }
    }

    @Test func theValidatorSeesTheAuthor() async throws {
        try await withPair { node, other in
            let members = [try await other.enode.publicKey.nodeID]
            let bids = try await node.subscribe(to: "bids", of: Bid.self, signed: true) { bid, sender in
                guard let author = sender.author, members.contains(author) else { return .ignore }
                return bid.amount > 0 ? .accept : .reject
            }
            let own = try await other.subscribe(to: "bids", of: Bid.self, signed: true)
            for amount in [0, 7] { try await own.publish(Bid(amount: amount)) }
            let bid = await bids.makeAsyncIterator().next()
            #expect(bid?.value.amount == 7 && bid?.author == members[0])
        }
    }

    @Test func topicsRunInTheSimulator() throws {
        let simulation = Simulation(seed: 1)
        let nodes = try (0..<2).map { _ in try simulation.add(MessageProtocol("auction")) }
        let topics = try nodes.map { try simulation.subscribe($0, to: "bids", of: Bid.self) }
        try simulation.connect(nodes[0], to: nodes[1])
        #expect(try topics[0].nextEvent().kind == .joined)
        try topics[0].publish(Bid(amount: 5))
        #expect(try topics[1].receive().value.amount == 5)
    }
}
