import Starling
import Testing

/// A consensus engine that implements the former names of two requirements.
private struct FormerNames: ConsensusPlugin {
    typealias Message = NoMessages
    static let name = CapabilityName("former", version: 1)

    let rules: Clique.Rules
    var chain = ChainPort()

    init?(genesis: Genesis, key: PrivateKey?) {
        guard let clique = Clique(genesis: genesis, key: key) else { return nil }
        rules = clique.rules
    }

    static func configure(_ genesis: inout Genesis, producers: [Address], period: UInt64) {}

    static func obstacle(in genesis: Genesis) -> String? { "is too old" }

    mutating func called(_ call: ConsensusCall, _ node: inout CapabilityContext<Self>) {
        node.reply(.failure(.failed("former")), to: call.receiver)
    }

    mutating func received(_ message: NoMessages, from peer: Peer, _ node: inout CapabilityContext<Self>) {}
    mutating func chainResponded(_ response: ChainResponse, _ node: inout CapabilityContext<Self>) {}
}

@Suite("Renamed protocol requirements")
struct RenamedRequirementTests {
    @Test func theNodeStillCallsTheFormerNames() async throws {
        let genesis = Genesis.devnet()
        #expect(FormerNames.validate(genesis: genesis) == "is too old")
        var host = CapabilityHost(try #require(FormerNames(genesis: genesis, key: nil)))
        var context = HostContext<Never>(now: Instant(nanoseconds: 0), random: NodeRandom(seed: 1))
        let result = await withCheckedContinuation { continuation in
            let call = ConsensusCall("any", [], ReplyTo { continuation.resume(returning: $0) })
            host.withContext(&context) { $0.handleRPC(call, &$1) }
            for case .reply(let reply) in context.effects { reply() }
        }
        #expect(throws: ConsensusCallError.failed("former")) { try result.get() }
    }
}
