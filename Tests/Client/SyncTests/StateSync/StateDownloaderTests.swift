import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingRLP
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("Fetching a state from peers (snap)")
struct StateDownloaderTests {
    @Test("downloads a complete state from one peer and from several")
    func whole() throws {
        for peers in [1, 5] {
            let source = try StateSource(seed: 1)
            var network = StateNetwork(seed: 1, server: source.chain, peers: peers)
            try network.follow(source.pivots[0])
            try source.check(try network.finish(), in: network.chain)
            #expect(network.offences.isEmpty)
        }
    }

    @Test("the expected number of slots includes the rest of a large contract")
    func slotTotal() throws {
        let source = try StateSource(seed: 1, accounts: 8)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 1)
        network.responseBytes[network.peers[0].connection] = 1_000
        try network.follow(source.pivots[0])
        var totals: [UInt64] = []
        while network.finished == nil {
            try #require(try network.step())
            if let slots = network.downloader.phases[.slots], slots.done > 100 { totals.append(slots.total) }
        }
        #expect(totals.count > 20 && totals.allSatisfy { (600...1_400).contains($0) }, "the state has 901: \(totals)")
    }

    @Test("staged data can be bulk-loaded at any time during the download")
    func loadedMeanwhile() throws {
        for (seed, moves) in [(1, false), (2, true)] as [(UInt64, Bool)] {
            var source = try StateSource(seed: seed)
            var network = StateNetwork(seed: seed, server: source.chain)
            try network.follow(source.pivots[0])
            for step in 0..<5_000 where network.finished == nil {
                #expect(try network.step())
                if step % 7 == 0, case .fetching = network.downloader.phase { try network.chain.loadStagedState() }
                guard moves, step == 60 else { continue }
                try source.grow()
                try network.follow(source.pivots[1])
            }
            try source.check(try #require(network.finished), in: network.chain)
        }
    }

    @Test("heals stale ranges when the pivot keeps moving", arguments: 0..<4)
    func movingPivot(seed: UInt64) throws {
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain)
        try network.follow(source.pivots[0])
        var steps = 0
        while network.finished == nil, steps < 400 {
            steps += 1
            #expect(try network.step())
            guard steps % 40 == 0, network.downloader.pivot != nil else { continue }
            try source.grow()
            try network.follow(source.pivots[source.pivots.count - 1])
        }
        try source.check(try network.finish(), in: network.chain)
        #expect(network.offences.isEmpty, "\(network.offences)")
    }

    @Test(
        "an old state stays intact until its replacement is fully downloaded", arguments: [false, true],
        [false, true])
    func oldStateIsKept(movesPivot: Bool, restarts: Bool) throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        try network.follow(source.pivots[0])
        let old = try network.finish()
        try source.growEmptying()
        network.finished = nil
        try network.follow(source.pivots[1])
        var (steps, isComplete, wasHealed) = (0, false, false)
        while try network.chain.stateHead()?.block == old {
            #expect(try network.chain.verifyState()?.accounts == 400)
            try #require(try network.step() && steps < 1_000)
            steps += 1
            let before = (isComplete, wasHealed)
            if case .comparing = network.downloader.phase { wasHealed = true }
            if movesPivot, steps == 20 { try source.grow() }
            isComplete =
                try IncomingState(of: network.chain)
                .map(\.chain).map { try $0.stateProgress() == nil && $0.stateHead() != nil } == true
            if restarts, [1, 15, 30].contains(steps) || (isComplete, wasHealed) != before { network.restart() }
            try network.follow(source.pivots[source.pivots.count - 1])
        }
        #expect(wasHealed == movesPivot)
        for peer in network.peers { network.leave(peer) }
        while restarts, try IncomingState(of: network.chain) != nil {
            network.restart()
            try network.follow(source.pivots[source.pivots.count - 1])
            for _ in 0..<2 { _ = try network.step() }
            steps += 1
            try #require(steps < 1_000)
        }
        let block = try restarts ? #require(try network.chain.stateHead()).block : network.finish()
        #expect(block == source.pivots.last?.block)
        try source.check(block, in: network.chain)
        #expect(
            try IncomingState(of: network.chain) == nil
                && (network.chain.store as? MemoryStore)?.count(.incomingState) == 0)
    }

    @Test(arguments: [20, 200]) func aStateFromEarlyInTheChainIsNotKept(head: Int) throws {
        let (blocks, chain) = (TestChain(length: head), ChainStore(MemoryStore()))
        try blocks.store(upTo: head, in: chain)
        var batch = WriteBatch()
        batch.putHead(blocks.tip.hash)
        batch.finishState(after: BlockID(number: 5, hash: blocks.blocks[5].hash), root: .emptyTrieRoot)
        try chain.store.write(batch, durable: false)
        _ = StateTask(work: .open(keepsState: false, isNew: false)).run(on: chain)
        #expect(try (IncomingState(of: chain) != nil) == (head == 20))
    }

    @Test("waits for missing access lists without busy polling")
    func awaitedLists() throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        network.missingLists = 3
        try network.follow(source.pivots[0])
        for _ in 0..<10 { _ = try network.step() }
        try source.grow()
        try network.follow(source.pivots[1])
        while network.missingLists > 0 { #expect(try network.step()) }
        let start = network.now
        try source.check(try network.finish(), in: network.chain)
        #expect(network.now - start >= .seconds(2))
    }

    @Test("a pivot move isn't progress while peers serve no trie nodes, or only the root", arguments: [false, true])
    func stalledHealing(servesRoot: Bool) throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        try network.follow(source.pivots[0])
        _ = try network.finish()
        network.finished = nil
        var steps: [UInt64] = []
        for _ in 0..<4 {
            try source.grow()
            let pivot = source.pivots[source.pivots.count - 1]
            network.tamper = { _, message, _ in
                guard case .response(let kind, let id, let items) = message else { return message }
                var reader = RLPReader(items)
                var nodes = try? reader.readList()
                let first = Array((try? nodes?.readBytes()) ?? [])
                return servesRoot && Keccak256.hash(first) == pivot.root ? message : .response(kind, id: id, [0xc0])
            }
            try network.follow(pivot, keepsState: true)
            for _ in 0..<30 { _ = try network.step() }
            if case .downloading(let progress, .stateNotServed) = network.downloader.planned { steps.append(progress) }
        }
        #expect(steps.count == 4 && Set(steps).count == 1, "\(steps)")
        #expect((network.downloader.phases[.nodes]?.done ?? 0 > 0) == servesRoot)
        network.tamper = { _, message, _ in message }
        try source.check(try network.finish(), in: network.chain)
    }

    @Test("each response of an honest healing is progress, also before it reaches a leaf")
    func healingProgress() throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 1)
        try network.follow(source.pivots[0])
        _ = try network.finish()
        network.finished = nil
        try source.grow()
        try network.follow(source.pivots[source.pivots.count - 1], keepsState: true)
        var steps: [UInt64: UInt64] = [:]
        while network.finished == nil {
            try #require(try network.step())
            guard case .downloading(let progress, _) = network.downloader.planned,
                let nodes = network.downloader.phases[.nodes]?.done, steps[nodes] == nil
            else { continue }
            steps[nodes] = progress
        }
        #expect(steps.count > 2 && Set(steps.values).count == steps.count, "\(steps)")
    }

    @Test func oneChangedLeafPerPivotIsNoProgress() throws {
        let pivot = StatePivot(block: BlockID(number: 1, hash: .zero), root: .zero)
        let request = StateRequest(content: .nodes([]), pivot: pivot, isHealing: true, bytes: 64 << 10)
        var check = StateCheck([], request, since: pivot.block, ChainStore(MemoryStore()))
        check.changes.set(nil, at: .zero)
        var steps = StateSteps()
        steps.hasHealed = true
        for _ in 0..<100 { steps.record(check) }
        #expect(steps.count == 0)
        for _ in 0..<100 { steps.record(check) }
        #expect(steps.count == 1)
    }

    @Test("a bulk load is due after a quarter of the loaded data, but after 32 MiB at least and 256 MiB at most")
    func bulkLoads() {
        var schedule = BulkLoadSchedule()
        let answers = [32, 368, 100, 1, 4_000, 256, 1].map { schedule.stage(bytes: $0 << 20) }
        #expect(answers == [false, true, false, true, true, false, true])
    }

    @Test("a peer that lacks an old state is asked for a newer one at once")
    func absentOldState() throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 1)
        try network.follow(source.pivots[0])
        while network.events.allSatisfy({ if case .response = $0 { false } else { true } }) { _ = try network.step() }
        network.events = network.events.map { event in
            guard case .response(.response(let kind, let id, _), let peer) = event else { return event }
            return .response(.response(kind, id: id, [0xc0, 0xc0]), peer)
        }
        try source.grow()
        try network.follow(source.pivots[source.pivots.count - 1])
        let start = network.now
        for _ in 0..<20 { _ = try network.step() }
        #expect(network.received > 1_000)
        #expect(network.now - start < .seconds(1))
    }

    @Test("few responses wait to be checked, however fast a peer is")
    func fastPeer() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 1)
        try network.follow(source.pivots[0])
        var (actions, checks) = (network.downloader.takeActions()[...], 0)
        while let action = actions.popFirst() {
            switch action {
            case .send(.request(let id, let request), let peer):
                let server = StateServer(source.chain)
                guard
                    case .response(let kind, _, let items) = try server.response(to: request, id: id, maxBytes: 40_000)
                else { continue }
                network.downloader.received(kind, requestID: id, items, from: peer, now: network.now)
            case .run(let task):
                if case .check = task.work {
                    checks += 1
                } else {
                    network.downloader.taskCompleted(task.run(on: network.chain), now: network.now)
                }
            default: break
            }
            actions += network.downloader.takeActions()
        }
        // Two, plus the requests that were in flight by then.
        #expect((2...4).contains(checks), "\(checks)")
    }

    @Test(
        "an account that is deleted or loses its storage during the download leaves no slots", arguments: [25, 35, 45])
    func emptiedStorage(steps: Int) throws {
        var source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain)
        try network.follow(source.pivots[0])
        for _ in 0..<steps { _ = try network.step() }
        #expect(network.stored.slots > 0 && network.finished == nil)
        try source.growEmptying()
        try network.follow(source.pivots[1])
        try source.check(try network.finish(), in: network.chain)
    }

    @Test("resumes after crashes at random times", arguments: 0..<4)
    func restarts(seed: UInt64) throws {
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain)
        try network.follow(source.pivots[0])
        _ = try network.finish()
        let once = network.received
        source = try StateSource(seed: seed)
        network = StateNetwork(seed: seed, server: source.chain)
        var crashes = 0
        while network.finished == nil, crashes < 100 {
            if !network.downloader.isActive || network.downloader.pivot == nil {
                try source.grow()
                try network.follow(source.pivots[source.pivots.count - 1])
            }
            let steps = Int.random(in: 1...(crashes == 0 ? 30 : 60), using: &network.random)
            for _ in 0..<steps where network.finished == nil {
                _ = try network.step()
            }
            guard network.finished == nil else { break }
            crashes += 1
            network.restart()
        }
        #expect(crashes > 0)
        try source.check(try #require(network.finished), in: network.chain)
        // Responses that were in flight are requested again, and so is stale data.
        #expect(network.received < 3 * once, "\(network.received) bytes instead of \(once)")
    }

    @Test("never refetches stored data, however often it crashes", arguments: 0..<3)
    func fetchedOnce(seed: UInt64) throws {
        let source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain)
        var crashes = 0
        while network.finished == nil, crashes < 100 {
            try network.follow(source.pivots[0])
            for _ in 0..<Int.random(in: 1...20, using: &network.random) where network.finished == nil {
                _ = try network.step()
            }
            crashes += 1
            guard network.downloader.pivot != nil else {
                _ = try network.finish()
                break
            }
            network.restart()
        }
        #expect(crashes > 5)
        try source.check(source.pivots[0].block, in: network.chain)
        let state = try source.chain.state(after: source.pivots[0].block.hash)
        var count = (accounts: 0, slots: 0)
        var hashes: [Hash32] = []
        try state.forEachAccount { hash, _ in
            hashes.append(hash)
            return true
        }
        count.accounts = hashes.count
        for hash in hashes {
            try state.forEachSlot(of: hash) { _, _ in
                count.slots += 1
                return true
            }
        }
        #expect(network.stored == count)
    }

    /// Drops, truncates or empties a response, or changes one byte.
    private static func corrupt(_ message: SnapMessage, _ random: inout NodeRandom) -> SnapMessage? {
        guard case .response(let kind, let id, var items) = message, !items.isEmpty else { return message }
        switch Int.random(in: 0..<6, using: &random) {
        case 0: return nil
        case 1: items = Array(items.dropLast(Int.random(in: 1...items.count, using: &random)))
        case 2: items = [0xc0, 0xc0]
        default: items[Int.random(in: items.indices, using: &random)] ^= UInt8.random(in: 1...255, using: &random)
        }
        return .response(kind, id: id, items)
    }

    @Test("a proof without entries isn't penalized, and the range is retried soon")
    func emptyRanges() throws {
        let source = try StateSource(seed: 1)
        var network = StateNetwork(seed: 1, server: source.chain, peers: 1)
        network.responseBytes[network.peers[0].connection] = 4_000
        var emptied: Set<SnapMessageID> = []
        network.tamper = { _, message, random in
            guard case .response(let kind, let id, let items) = message, kind != .byteCodes else { return message }
            var reader = RLPReader(items)
            guard (try? reader.skip()) != nil, reader.remaining.count > 1, Int.random(in: 0..<3, using: &random) == 0
            else { return message }
            emptied.insert(kind)
            return .response(kind, id: id, [0xc0] + reader.remaining)
        }
        let start = network.now
        try network.follow(source.pivots[0])
        try source.check(try network.finish(), in: network.chain)
        #expect(emptied == [.accountRange, .storageRanges] && network.offences.isEmpty)
        #expect(network.now - start < .seconds(30))
    }

    @Test("tolerates responses corrupted at any byte, and penalizes no honest peer", arguments: 0..<5)
    func liars(seed: UInt64) throws {
        var source = try StateSource(seed: seed)
        var network = StateNetwork(seed: seed, server: source.chain, peers: 4)
        let liars = Set(network.peers.prefix(2).map(\.connection))
        network.tamper = { peer, message, random in
            liars.contains(peer.connection) && Bool.random(using: &random) ? Self.corrupt(message, &random) : message
        }
        try network.follow(source.pivots[0])
        var steps = 0
        while network.finished == nil, steps < 3_000 {
            steps += 1
            #expect(try network.step())
            guard steps % 100 == 0, steps < 1_000, network.downloader.pivot != nil else { continue }
            try source.grow()
            try network.follow(source.pivots[source.pivots.count - 1])
        }
        try source.check(try network.finish(), in: network.chain)
        #expect(Set(network.offences.keys).isSubset(of: liars), "\(network.offences)")
        #expect(network.offences.values.contains { $0.contains(.invalidResponse) })
    }
}
