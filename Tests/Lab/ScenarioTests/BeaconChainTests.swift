import StarlingBlocks
import StarlingEthCrypto
import StarlingEthNode
import StarlingFaults
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingLab
@testable import StarlingScenarios

/// A `BeaconChain` with one-second slots, whose execution clients respond at once by default. It checks each call.
private struct BeaconBench {
    struct Client {
        var known: Set<Hash32> = [.zero]
        var state: ForkchoiceState = .init(head: .zero, safe: .zero, finalized: .zero)
        /// The number of payloads before each fork choice update.
        var batches: [Int] = [0]
        var incarnation: Int = 0
        var forced: BeaconResponse<Hash32>?
    }

    private static let schedule: SlotSchedule = .init(.devnet(), seconds: 1, seed: 1)

    var clients: [Client]
    var events: [BeaconEvent] = []
    /// Selects the calls that reach their node only in `release`.
    var isDelayed: (BeaconRequest<Hash32>) -> Bool = { _ in false }
    private(set) var delayed: [BeaconChain<Hash32>.Call] = []
    private var now: Instant = .init(unixSeconds: 0)
    private var chain: BeaconChain<Hash32> = .init(schedule, now: Instant(unixSeconds: 0))
    /// Each block's chain, from the genesis block.
    private var paths: [Hash32: [Hash32]] = [.zero: [.zero]]

    init(nodes: Int) { clients = Array(repeating: Client(), count: nodes) }

    var heads: Set<Hash32> { Set(clients.map(\.state.head)) }
    var finalized: [UInt64] { clients.map { id($0.state.finalized).number } }

    func id(_ hash: Hash32) -> BlockID { BlockID(number: UInt64(paths[hash, default: []].count - 1), hash: hash) }

    func isAncestor(_ hash: Hash32, of other: Hash32) -> Bool { paths[other, default: []].contains(hash) }

    mutating func restart() { chain = BeaconChain(Self.schedule, now: now) }

    mutating func orphan(_ hash: Hash32) throws { try chain.orphan(id(hash), now: now) }

    mutating func release() {
        for call in exchange(&delayed, with: []) { perform(call) }
        run(0)
    }

    mutating func run(_ slots: Int, _ faults: Disruption...) {
        let nodes = clients.indices.map {
            BeaconNetwork.Node(
                name: "\($0)", index: $0, validator: Address(), incarnation: clients[$0].incarnation,
                isOnline: faults.fault(of: $0).life == .running)
        }
        chain.update(BeaconNetwork(nodes, faults: faults), now: now)
        let end = now + .seconds(slots)
        while true {
            let calls = chain.takeCalls(now: now)
            for call in calls {
                #expect(!delayed.contains { $0.node == call.node }, "a node gets one call at a time")
                if isDelayed(call.request) { delayed.append(call) } else { perform(call) }
            }
            events += chain.takeEvents()
            guard calls.isEmpty else { continue }
            guard now < end else { return }
            now = min(end, chain.deadline)
        }
    }

    private mutating func perform(_ call: BeaconChain<Hash32>.Call) {
        let response = respond(to: call.request, at: Int(call.node) ?? 0)
        chain.complete(call, with: response, now: now)
    }

    private mutating func respond(to request: BeaconRequest<Hash32>, at node: Int) -> BeaconResponse<Hash32> {
        let old = clients[node].state
        switch request {
        case .readHead:
            return .head(id(old.head), timestamp: 0, Checkpoints(safe: id(old.safe), finalized: id(old.finalized)))
        case .getPayload(_, let parent, let attributes):
            let hash = Keccak256.hash(parent.bytes + Array("\(attributes.timestamp)".utf8))
            paths[hash] = paths[parent, default: []] + [hash]
            return .built(hash, hash, bytes: 1_000)
        case .newPayload(let hash):
            clients[node].known.insert(hash)
            clients[node].batches[clients[node].batches.count - 1] += 1
        case .forkchoiceUpdated(let state, _, _):
            #expect(isAncestor(old.finalized, of: state.finalized))
            #expect(isAncestor(state.finalized, of: state.safe) && isAncestor(state.safe, of: state.head))
            clients[node].state = state
            clients[node].batches.append(0)
        }
        return clients[node].forced ?? .valid(payloadID: "id")
    }
}

@Suite struct BeaconChainTests {
    @Test func proposersRotateSomeSlotsAreMissedAndFinalityLags() {
        var bench = BeaconBench(nodes: 4)
        bench.run(200)
        var proposed = 0
        for case .proposed(let slot, let node, let block, let checkpoints) in bench.events {
            proposed += 1
            #expect(node == "\(slot % 4)" && block.number == proposed)
            #expect(
                slot < 16
                    || checkpoints.finalized.number < checkpoints.safe.number && checkpoints.safe.number < block.number)
            #expect(block.number - checkpoints.finalized.number < 12)
        }
        #expect((180..<200).contains(proposed) && bench.events.count == 200 && bench.heads.count == 1)
    }

    @Test(arguments: [2, 3]) func aPartitionForksAndOnlyTwoThirdsFinalize(cut: Int) {
        var bench = BeaconBench(nodes: 6)
        bench.run(20)
        let before = bench.finalized[0]
        bench.run(30, Disruption("", .partition, [Set(0..<cut)]))
        let sides = bench.heads
        #expect(bench.events.contains(.finalityStalled(at: before)) == (cut == 3))
        #expect(sides.count == 2 && bench.finalized[0] == before && (bench.finalized[5] > before) == (cut == 2))
        bench.run(16)
        #expect(
            bench.heads.count == 1 && sides.count { bench.isAncestor($0, of: bench.clients[0].state.finalized) } == 1)
    }

    @Test func optimisticNodesNeitherProposeNorVote() {
        var bench = BeaconBench(nodes: 4)
        for node in 0..<2 { bench.clients[node].forced = .syncing }
        bench.run(40)
        #expect(bench.finalized == [0, 0, 0, 0] && (15...20).contains(bench.id(bench.clients[0].state.head).number))
    }

    @Test func aReturningNodeGetsBatchesAndANewOneSyncsFromItsPeers() {
        var bench = BeaconBench(nodes: 4)
        bench.run(5)
        bench.run(100, Disruption("", .crash, [[0]]))
        bench.clients[0].incarnation = 1
        bench.clients.append(BeaconBench.Client())
        bench.run(0)
        #expect(bench.clients[0].batches.count { $0 == 32 } == 2 && bench.clients[0].known == bench.clients[1].known)
        #expect(bench.heads.count == 1 && bench.clients[4].known.count <= 12)
    }

    @Test func aRestartContinuesTheFinalizedBranch() {
        var bench = BeaconBench(nodes: 4)
        bench.run(40, Disruption("", .partition, [[0]]))
        let head = bench.clients[3].state.head
        bench.restart()
        bench.run(16)
        #expect(bench.heads.count == 1 && bench.isAncestor(head, of: bench.clients[0].state.finalized))
    }

    @Test(arguments: ["forkchoiceUpdated", "getPayload", "newPayload"])
    func aSlowCallDoesNotBringAnOrphanBack(_ method: String) throws {
        var bench = BeaconBench(nodes: 4)
        bench.run(10)
        let orphan = bench.clients[0].state.head
        bench.isDelayed = { "\($0)".hasPrefix(method) }
        bench.run(1)
        try #require(!bench.delayed.isEmpty)
        bench.isDelayed = { _ in false }
        try bench.orphan(orphan)
        bench.run(0)
        bench.release()
        #expect(bench.heads.count == 1 && !bench.heads.contains { bench.isAncestor(orphan, of: $0) })
        bench.run(16)
        #expect(bench.finalized.allSatisfy { $0 > bench.id(orphan).number })
        #expect(!bench.heads.contains { bench.isAncestor(orphan, of: $0) })
    }

    @Test func aRejectionIsReported() {
        var bench = BeaconBench(nodes: 4)
        bench.run(1)
        bench.clients[0].forced = .rejected("bad root")
        bench.run(2)
        #expect(bench.events.contains(.rejected(node: "0", "engine_newPayload of block 2: bad root")))
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>) func finalityIsNeverRevertedAndResumes(seed: UInt64) {
        var random = NodeRandom(seed: seed, stream: 0)
        var bench = BeaconBench(nodes: 5)
        for _ in 0..<40 {
            let effect: Disruption.Effect = random.one(of: .partition, .partition, .crash, .link(LinkFault(delay: 2.5)))
            bench.run(
                .random(in: 1...8, using: &random),
                Disruption("", effect, [Set((0..<5).filter { _ in random.chance(0.4) })]))
        }
        let before = bench.finalized.max() ?? 0
        bench.run(16)
        #expect(bench.heads.count == 1 && bench.finalized.allSatisfy { $0 > before })
    }
}
