import Foundation
import StarlingChain
import StarlingTestVectors
import StarlingTesting
import Testing

@testable import starling_membership

@Suite("Examples/Membership", .timeLimit(.minutes(2)))
struct MembershipTests {
    private let keys = (0..<8).map(DevAccounts.nodeKey)
    private var ring: [PublicKey] { keys.map(\.publicKey) }
    private let simulation = Simulation(seed: 1, crypto: .plain)

    /// Publishes any bytes on the forum's topic.
    private struct Cheat: Capability {
        typealias Message = NoMessages
        typealias Command = [UInt8]
        static let name = Forum.name
        let topic: Topic

        mutating func started(_ node: inout CapabilityContext<Self>) { node.subscribe(to: topic) }

        mutating func commandReceived(_ bytes: [UInt8], _ node: inout CapabilityContext<Self>) {
            node.publish(bytes, on: topic)
        }
    }

    private func sign(_ text: String, by key: PrivateKey, scope: Hash32 = .zero, ring: [PublicKey]) throws
        -> RingSignature
    {
        var random = NodeRandom(key: Keccak256.hash(text.utf8).bytes)
        return try RingSignature(Array(text.utf8), scope: scope, ring: ring, key: key, random: &random)
    }

    /// Seven members in a line, with the eighth as a cheat at its end.
    private func start() throws -> (forum: Forum, cheat: SimulatedNode) {
        let forum = Forum(key: keys[7], members: ring)
        for (index, key) in keys.enumerated() {
            let host: any HostConfiguration =
                index < 7
                ? CapabilityConfiguration(Forum(key: key, members: ring))
                : CapabilityConfiguration(Cheat(topic: forum.topic))
            try simulation.add(hosts: [host], peers: index == 0 ? [] : [NodeContact(index: index - 1)])
        }
        simulation.run(for: .seconds(5))
        return (forum, simulation.nodes[7])
    }

    private func texts(at index: Int) -> [String] {
        simulation.nodes[index].events(of: Forum.self).filter { !$0.hasPrefix("connected to") }.map {
            String($0.dropFirst(10))
        }
    }

    private func publish(_ text: String, as key: PrivateKey, ring: [PublicKey]? = nil, epochs: Int = 0, in forum: Forum)
        throws
    {
        let cheat = simulation.nodes[7]
        let epoch = UInt64(Int(simulation.now.unixSeconds / Forum.epochSeconds) + epochs)
        let signature = try sign(text, by: key, scope: forum.scope(of: epoch), ring: ring ?? forum.ring)
        let post = Post(epoch: epoch, text: Array(text.utf8), signature: signature)
        simulation.handle(.command(Forum.name, post.bytes), at: cheat)
    }

    @Test func everyMemberCanSignAndTagsLinkOnlyWithinAScope() throws {
        var tags: Set<PublicKey> = []
        for key in keys {
            let signature = try sign("a", by: key, ring: ring)
            #expect(signature.verifies(Array("a".utf8), scope: .zero, ring: ring))
            #expect(try sign("b", by: key, ring: ring).tag == signature.tag)
            tags.formUnion([signature.tag, try sign("a", by: key, scope: Keccak256.empty, ring: ring).tag])
        }
        #expect(tags.count == 2 * keys.count)
        #expect(throws: CryptoError.self) { try sign("a", by: DevAccounts.key(0), ring: ring) }
    }

    @Test func aChangedSignatureIsInvalid() throws {
        let (good, message) = (try sign("a", by: keys[3], ring: ring), Array("a".utf8))
        let forged = [
            RingSignature(tag: ring[0], challenge: good.challenge, responses: good.responses),
            RingSignature(tag: .zero, challenge: good.challenge, responses: good.responses),
            RingSignature(tag: good.tag, challenge: .zero, responses: good.responses),
            RingSignature(tag: good.tag, challenge: good.challenge, responses: []),
            RingSignature(tag: good.tag, challenge: good.challenge, responses: good.responses.reversed()),
        ]
        for signature in forged { #expect(!signature.verifies(message, scope: .zero, ring: ring)) }
        #expect(!good.verifies([], scope: .zero, ring: ring))
        #expect(!good.verifies(message, scope: Keccak256.empty, ring: ring))
        #expect(!good.verifies(message, scope: .zero, ring: ring.reversed()))
    }

    @Test func eachMemberPostsOncePerEpoch() throws {
        _ = try start()
        for round in ["first", "refused", "later"] {
            for index in 0..<3 {
                simulation.handle(.command(Forum.name, "\(round) \(index)"), at: simulation.nodes[index])
            }
            simulation.run(for: round == "first" ? .milliseconds(1) : .seconds(60))
        }
        #expect(texts(at: 6).sorted() == ["first 0", "first 1", "first 2", "later 0", "later 1", "later 2"])
        #expect(texts(at: 0).contains("you have already posted in this minute") && simulation.offences == [])
    }

    @Test func aSecondPostAndOneOfAnotherTimeAreDroppedWithoutAPenalty() throws {
        let (forum, _) = try start()
        for (text, epochs) in [("first", 0), ("second", 0), ("old", -2), ("early", 2)] {
            try publish(text, as: keys[7], epochs: epochs, in: forum)
        }
        simulation.run(for: .seconds(5))
        for index in 0..<7 { #expect(texts(at: index) == ["first"]) }
        #expect(simulation.offences == [])
    }

    @Test func aStrangersPostIsRejected() throws {
        let (forum, _) = try start()
        let stranger = DevAccounts.key(0)
        try publish("spam", as: stranger, ring: forum.ring.dropLast() + [stranger.publicKey], in: forum)
        simulation.run(for: .seconds(5))
        #expect(texts(at: 6) == [] && simulation.offences == [.invalidMessage])
    }

    @Test(.enabled(if: TestVectors.isPresent, "no vectors")) func aRealRLNProofHoldsOnlyForItsInputs() throws {
        let proof = try JSONDecoder().decode(RLNProof.self, from: Data(TestVectors.data("09-p2p/rln/proof.json")))
        #expect(proof.isValid && proof.inputs.count == 5)
        for name in proof.inputs.keys {
            for value in ["1", "text", nil] {
                var changed = proof
                changed.inputs[name] = value
                #expect(!changed.isValid, "\(name)")
            }
        }
    }
}
