import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthNode
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTopics
import StarlingVirtualNetwork
import Testing

@testable import StarlingSimulator

@Suite("Attacks on st.piece/1")
struct PieceAttackTests {
    /// The victim's observations.
    private struct Outcome {
        /// The messages from the adversary.
        var manifests: [PieceManifest] = []
        var pieces: [(index: Int, bytes: ArraySlice<UInt8>)] = []
        var claims: [PieceSet] = []
        /// The number of its requests to the adversary.
        var wants: Int = 0
        var offences: [Offence] = []
        var refusedManifests: Double = 0
    }

    /// Sends one large block around a ring of five nodes. Node 0 signs it, and the shorter path to node 3, the victim,
    /// leads through node 4, the adversary. Each honest node must get the block in pieces, and blame no other one.
    private func attack(_ behaviour: (EthConfiguration) -> any Behaviour) throws -> Outcome {
        let network = Network(nodes: 5, signers: 1, period: 20)
        let links = LinkModel(minimumDelay: .milliseconds(10), maximumDelay: .milliseconds(10))
        let simulation = Simulation(seed: 2, crypto: .plain, links: links)
        for (index, neighbours) in [[], [0], [1], [2], [3, 0]].enumerated() {
            var configuration = try network.configuration(index)
            configuration.node.discoveryEnabled = false
            configuration.node.bootnodes = []
            configuration.node.staticPeers = neighbours.map { .contact(network.contact($0)) }
            try simulation.add(configuration)
        }
        simulation.run(for: .seconds(4))
        try #require(simulation.nodes.map(\.core.status.peerCount) == [2, 2, 2, 2, 2])
        for index in 0..<12 {
            let transaction = LegacyTransaction(
                nonce: UInt64(index / 4), gasPrice: 10_000_000_000, gasLimit: 600_000, to: Address(), value: 1,
                data: [UInt8](repeating: 0, count: 50_000)
            ).signed(by: network.accounts[index % 4], chainID: 4242)
            simulation.handle(.submit(transaction), at: simulation.nodes[0])
        }
        // Some adversaries lose their sessions within a second, so they start just before the block.
        simulation.run(for: .milliseconds(5_990))
        simulation.setBehaviour(behaviour(simulation.nodes[4].chain.configuration), of: simulation.nodes[4])
        var outcome = Outcome()
        let ids = network.keys.map(\.publicKey.nodeID)
        simulation.inputObserver = { node, input, _ in
            for message in Self.messages(in: input, at: node, from: ids[node.index == 3 ? 4 : 3]) {
                switch (node.index, message) {
                case (3, .manifest(let manifest)): outcome.manifests.append(manifest)
                case (3, .piece(_, let index, _, let bytes)): outcome.pieces.append((index, bytes))
                case (3, .have(_, let pieces)): outcome.claims.append(pieces)
                case (4, .want): outcome.wants += 1
                default: break
                }
            }
        }
        simulation.run(for: .seconds(2))
        for node in simulation.nodes.prefix(4) {
            let metrics = node.core.snapshot(now: simulation.now).metrics
            func count(_ name: String) -> Double { metrics.first { $0.name == "pieces_\(name)_total" }?.value ?? 0 }
            #expect(node.block(behindHead: 0)?.transactions.count == 12, "node \(node.index)")
            #expect(count("completed") == (node.index == 0 ? 0 : 1), "node \(node.index)")
            if node.index == 2 { #expect(count("refused") == 0, "the victim forwarded a foreign manifest") }
            if node.index == 3 { outcome.refusedManifests = count("refused") }
            for case .offence(let peer, let offence) in node.events {
                #expect(peer.id == ids[4], "node \(node.index) blames an honest one for \(offence)")
                if node.index == 3 { outcome.offences.append(offence) }
            }
        }
        return outcome
    }

    private static func messages(in input: NodeInput, at node: SimulatedNode, from sender: NodeID) -> [PiecesMessage] {
        guard case .connection(let connection, let events) = input,
            let peer = node.peers(sharing: "st.piece").first(where: { $0.peer.connection == connection }),
            peer.peer.id == sender
        else { return [] }
        return events.compactMap { event in
            guard case .message(let place, let id, let payload) = event, place == peer.place else { return nil }
            return try? PiecesMessage(id: id, payload: payload[...])
        }
    }

    @Test func claimedPiecesAreWithheld() throws {
        let outcome = try attack { _ in Withholding() }
        let manifest = try #require(outcome.manifests.first)
        #expect(outcome.claims.first == PieceSet(first: manifest.layout.count))
        #expect(outcome.wants > 0 && outcome.pieces.isEmpty)
    }

    @Test func aForgedPieceIsAnOffence() throws {
        let outcome = try attack { _ in InvalidBlocks(random: NodeRandom(seed: 1)) }
        let manifest = try #require(outcome.manifests.first)
        let piece = try #require(outcome.pieces.first)
        #expect(piece.bytes.count == manifest.layout.range(of: piece.index).count)
        #expect(!manifest.matches(piece.bytes, at: piece.index))
        #expect(outcome.offences.first == .invalidResponse)
    }

    @Test func piecesThatDoNotFitAreIgnoredOrAnOffence() throws {
        let outcome = try attack { _ in Garbage() }
        #expect(outcome.claims.first?.count == PieceSet.capacity)
        #expect(outcome.pieces.prefix(3).map(\.index) == [0, 63, 0])
        #expect(outcome.offences.first == .invalidResponse)
    }

    @Test func aReplayedManifestStartsNoTransfer() throws {
        let outcome = try attack { KnownReplay(chain: $0, random: NodeRandom(seed: 1)) }
        #expect(outcome.manifests.count == 2 && Set(outcome.manifests).count == 1)
    }

    @Test func foreignManifestsAreRefused() throws {
        let outcome = try attack { Framer(chain: $0, random: NodeRandom(seed: 1)) }
        #expect(Set(outcome.manifests).count == 3 && Set(outcome.manifests.map(\.subject)).count == 1)
        #expect(outcome.refusedManifests == 1)
    }
}
