import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

/// Step-by-step tests of the downloader: each line is one call, and the actions that it produces.
struct BlockDownloaderTests {
    private static let chain = TestChain(length: 400, emptyEvery: 0)
    private let a = Peer.numbered(1)
    private let b = Peer.numbered(2)

    @Test("one peer, ten blocks ahead")
    func onePeer() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        let top = Self.chain.blocks[...110]
        #expect(bench.join(a, at: 110) == ["find"])
        #expect(bench.downloader.progress == nil)
        // The head is unknown: request the last 32 local headers and those beyond.
        #expect(bench.work() == ["headers 69+192 #1"])
        #expect(bench.answer(top[69...]) == ["decode 42 headers"])
        // The response is short, so there are no more headers, and the bodies are requested at once.
        #expect(bench.work() == ["bodies 10 #1"])
        #expect(bench.answer() == ["decode 10 bodies"])
        #expect(bench.work() == ["import 101...110"])
        #expect(bench.downloader.held.blocks == 10)
        // Too few blocks to report progress; the announced head is now the local one.
        #expect(bench.imported() == [])
        #expect(bench.downloader.progress == nil && bench.downloader.deadline == nil)
    }

    @Test("the first peer is chosen at random among peers that are ahead, not by the highest claim")
    func syncPeerIsRandom() {
        let falseHead = PeerHead(hash: Hash32(filledWith: 9), number: 1_000)
        var followed: [Peer: Int] = [:]
        for seed in UInt64(0)..<40 {
            var downloader = Standalone(
                BlockDownloader(
                    genesis: TestChain.genesis.hash, head: Self.chain.head(100), random: NodeRandom(seed: seed)))
            // Both get the same grace period, so that they become candidates at the same time.
            for peer in [a, b] { downloader.peerJoined(peer, head: known, now: now) }
            downloader.headChanged(of: a, to: PeerHead(hash: Self.chain.blocks[101].hash, number: 101), now: now)
            downloader.headChanged(of: b, to: PeerHead(hash: falseHead.hash, number: 105), now: now)
            downloader.deadlineReached(now: now + .seconds(2))
            if let peer = downloader.followedPeer { followed[peer, default: 0] += 1 }
        }
        #expect((followed[a] ?? 0) > 8 && (followed[b] ?? 0) > 8, "\(followed)")
    }

    private var known: PeerHead { PeerHead(hash: Self.chain.blocks[100].hash, number: 100) }
    private var now: Instant { Instant(unixSeconds: 1_000_000) }

    @Test("another peer gets a session of its own if nothing is imported; the first is penalized only at its timeout")
    func rival() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        #expect(bench.join(a, at: 110) == ["find"])
        #expect(bench.work() == ["headers 69+192 #1"])
        #expect(bench.join(b, at: 110) == [])
        #expect(bench.wait(.milliseconds(1_499)) == [])
        #expect(bench.wait(.milliseconds(1)) == ["find"])
        #expect(bench.work() == ["headers 99+10 #2"])
        bench.requests.removeFirst()
        _ = bench.answer()
        #expect(bench.work() == ["headers 109+8 #2", "bodies 8 #2"])
        bench.requests.removeFirst()
        _ = bench.answer()
        #expect(bench.work() == ["import 101...108"])
        _ = bench.imported()
        #expect(bench.downloader.followedPeer == b)
        #expect(bench.wait(.milliseconds(3_499)) == [])
        #expect(bench.wait(.milliseconds(1)) == ["report requestTimeout #1"])
    }

    @Test("a rival with the same headers asks for no more, and its bodies aren't requested twice")
    func agreeingRival() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        _ = bench.work()
        _ = bench.answer(Self.chain.blocks[69...110])
        #expect(bench.work() == ["bodies 10 #1"])
        _ = bench.join(b, at: 120)
        #expect(bench.wait(.milliseconds(1_500)) == ["find"])
        #expect(bench.work() == ["headers 99+10 #2"])
        bench.requests.swapAt(0, 1)
        _ = bench.answer()
        #expect(bench.work() == [])
        _ = bench.answer()
        #expect(bench.work() == ["import 101...110"])
        #expect(bench.imported() == ["find"], "the rest of the second peer's chain")
        #expect(bench.downloader.held.blocks == 0)
    }

    @Test("a peer that lacks the bodies of the leading session gets its own at once")
    func contradictingRival() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 140)
        _ = bench.work()
        _ = bench.answer(Self.chain.branch(after: 100, length: 40, salt: 3).blocks[69...140])
        _ = bench.work()
        #expect(bench.join(b, at: 140) == ["bodies 16 #2"])
        bench.requests = bench.requests.suffix(1)
        #expect(bench.answer() == ["find"])
        _ = bench.work()
        _ = bench.answer()
        #expect(bench.work() == ["headers 109+8 #2", "bodies 8 #2"])
    }

    @Test(
        "probes other peers when better chains aren't delivered, without a penalty for an empty result"
    )
    func probes() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        // Its announced head is known, and it announces new blocks only to other peers.
        #expect(bench.join(b, at: 100) == [])
        #expect(bench.wait(.seconds(60)) == [], "no peer claims a better chain")
        #expect(bench.join(a, at: 100) == [])
        let falseHead = PeerHead(hash: Hash32(filledWith: 9), number: 1_000)
        #expect(bench.announce(a, falseHead) == ["find"])
        #expect(bench.work() == ["headers 69+192 #1"])
        #expect(bench.wait(.milliseconds(4_999)) == [])
        let lost = bench.wait(.milliseconds(1))
        #expect(lost.count == 2 && lost.first?.contains("requestTimeout") == true && lost.last == "headers 99+192 #2")
        bench.requests.removeFirst()
        #expect(bench.answer(Self.chain.blocks[99...100]) == ["decode 2 headers"])
        #expect(bench.work() == [], "nothing new")
        #expect(bench.wait(.milliseconds(1_999)) == [])
        #expect(bench.wait(.milliseconds(1)) == ["headers 99+192 #2"])
        #expect(bench.answer(Self.chain.blocks[99...110]) == ["decode 12 headers"])
        #expect(bench.work() == ["bodies 10 #2"], "the peer that sent the headers is asked first")
    }

    @Test(arguments: [(90, true), (30, false)])
    func aPeerWithoutBlockGossipIsPolled(claim: Int, isAsked: Bool) throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(b, at: claim)
        _ = bench.work()
        bench.downloader.poll(b)
        #expect(bench.wait(.seconds(2)) == (isAsked ? ["headers 99+192 #2"] : []))
        guard isAsked else { return }
        _ = bench.answer(Self.chain.blocks[99...101])
        #expect(bench.work() == ["bodies 1 #2"])
    }

    @Test("requests the first body from another peer after two seconds, and uses the earlier response")
    func bodiesPatience() throws {
        var limits = DownloadLimits.standard
        limits.rivalDelay = .seconds(60)
        for isLate in [false, true] {
            let bench = try Bench(Self.chain, upTo: 100, limits: limits)
            _ = bench.join(a, at: 110)
            _ = bench.work()
            _ = bench.answer(Self.chain.blocks[69...110])
            #expect(bench.work() == ["bodies 10 #1"])
            _ = bench.join(b, at: 110)
            #expect(bench.wait(.milliseconds(1_999)) == [])
            #expect(bench.wait(.milliseconds(1)) == ["bodies 1 #2"])
            if isLate {
                // The first peer's response is complete, and is used in full.
                #expect(bench.answer() == ["decode 10 bodies"])
                #expect(bench.work() == ["import 101...110"])
                #expect(bench.answer() == [])
            } else {
                let blocks = Array(Self.chain.blocks[101...101])
                #expect(bench.bodies(blocks, id: bench.requests[1].id, from: b).first == "decode 1 bodies")
                #expect(bench.work().contains("import 101...101"))
                // The body of the imported block is matched by its roots and isn't penalized; the others are used.
                _ = bench.imported()
                #expect(bench.answer() == ["decode 10 bodies"])
                #expect(bench.work() == ["import 102...110"])
            }
        }
    }

    @Test("credits responses with their size and latency")
    func credits() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        _ = bench.work()
        bench.now = bench.now + .milliseconds(30)
        _ = bench.answer(Self.chain.blocks[69...110])
        _ = bench.work()
        bench.now = bench.now + .milliseconds(50)
        _ = bench.answer()
        #expect(bench.credits.map(\.merit) == [.usefulResponse, .usefulResponse])
        #expect(bench.credits.map(\.peer) == [a, a])
        #expect(bench.credits.map(\.latency) == [.milliseconds(30), .milliseconds(50)])
        #expect(bench.credits.last?.bytes == EncodedList(Self.chain.blocks[101...110].map(\.body)).payload.count)
    }

    @Test("doesn't sync from a peer whose head is known")
    func knownHeads() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        // The same head; genesis only.
        #expect(bench.join(a, at: 100) == [])
        #expect(bench.join(b, at: 0) == [])
        // Behind, on the same chain: the head is found in the store.
        #expect(bench.announce(b, 60) == [])
        #expect(bench.wait(.seconds(2)) == ["find"])
        #expect(bench.work() == [])
        #expect(bench.downloader.deadline == nil)
        // Lower total difficulty on an unknown branch: ignored until the peer gossips one of its blocks.
        let branch = PeerHead(hash: Hash32(filledWith: 3), number: 101, totalDifficulty: 7)
        #expect(bench.announce(b, branch) == [])
        #expect(bench.wait(.seconds(3)) == [])
        #expect(bench.announce(b, branch, isWanted: true) == ["find"])
    }

    @Test("waits two seconds for gossip after an announcement, unless the peer is far ahead")
    func grace() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 100)
        #expect(bench.announce(a, 101) == [])
        #expect(bench.downloader.deadline == bench.now + .seconds(2))
        // Gossip has delivered it.
        #expect(bench.localHead(101) == [])
        #expect(bench.downloader.deadline == nil)
        #expect(bench.announce(a, 109) == [])
        // The next announcement doesn't restart the wait.
        #expect(bench.wait(.seconds(1)) == [])
        #expect(bench.announce(a, 110) == [])
        #expect(bench.wait(.seconds(1)) == ["find"])

        let other = try Bench(Self.chain, upTo: 100)
        _ = other.join(a, at: 100)
        #expect(other.announce(a, 109) == ["find"])
    }

    @Test("waits half a second after an announcement that only the downloader handles")
    func hashGrace() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 100)
        #expect(bench.announce(a, bench.head(101), isOnlyHash: true) == [])
        #expect(bench.wait(.milliseconds(499)) == [])
        #expect(bench.wait(.milliseconds(1)) == ["find"])
    }

    @Test("spreads bodies over the peers that have them, and reassigns those of a slow peer")
    func spreadsBodies() throws {
        let bench = try Bench(Self.chain, upTo: 0)
        #expect(bench.join(a, at: 400) == ["find"])
        // It has only a quarter of the chain.
        #expect(bench.join(b, at: 100) == [])
        #expect(bench.work() == ["headers 1+192 #1"])
        #expect(bench.answer() == ["decode 192 headers"])
        #expect(bench.work() == ["headers 193+192 #1", "bodies 16 #1", "bodies 16 #2"])
        #expect(bench.answer() == ["decode 192 headers"])
        #expect(bench.work() == ["headers 385+192 #1"])
        // #1 answers in full, so it gets twice as much.
        #expect(bench.answer() == ["decode 16 bodies", "bodies 32 #1"])
        #expect(bench.work() == ["import 1...16"])
        // #2 doesn't answer for eight seconds.
        let silent = bench.requests.removeFirst()
        #expect(silent.peer == b)
        #expect(bench.answer() == ["decode 16 headers"])
        #expect(bench.work() == [])
        #expect(bench.answer() == ["decode 32 bodies", "bodies 64 #1"])
        #expect(bench.work() == [])
        // Its requests can't grow any further, so it gets several.
        #expect(bench.answer() == ["decode 64 bodies", "bodies 128 #1", "bodies 128 #1", "bodies 16 #1"])
        // It doesn't answer those either, which is one offence. Both start again with the smallest request.
        let timeouts = ["report requestTimeout #2", "report requestTimeout #1"]
        #expect(bench.wait(.seconds(8)) == timeouts + ["bodies 1 #1", "bodies 1 #2"])
        // A late response is used; an unsolicited one is penalized.
        let late = Array(Self.chain.blocks[17...32])
        #expect(bench.bodies(late, id: silent.id, from: b) == ["decode 16 bodies"])
        #expect(bench.bodies(late, id: 999, from: b) == ["report unsolicitedResponse #2"])
    }

    @Test("other peers complete the queued blocks when the sync peer disconnects")
    func syncPeerDisconnects() throws {
        let bench = try Bench(Self.chain, upTo: 0)
        _ = bench.join(a, at: 400)
        _ = bench.join(b, at: 300)
        _ = bench.work()
        _ = bench.answer()
        #expect(bench.work() == ["headers 193+192 #1", "bodies 16 #1", "bodies 16 #2"])
        bench.requests.removeFirst(2)
        #expect(bench.leave(a) == [])
        // The bodies that were requested from #1 come first.
        #expect(bench.answer() == ["decode 16 bodies", "bodies 32 #2"])
        guard case .getBlockBodies(_, let hashes) = bench.requests[0].message else {
            Issue.record("not a request of bodies")
            return
        }
        #expect(hashes.first == Self.chain.blocks[1].hash && hashes.last == Self.chain.blocks[48].hash)
        var finished: [String] = []
        for _ in 0..<100 where bench.downloader.followedPeer == a {
            while !bench.tasks.isEmpty { _ = bench.work() }
            if !bench.imports.isEmpty { finished += bench.imported().filter { $0.hasPrefix("finished") } }
            if !bench.requests.isEmpty { _ = bench.answer() }
        }
        #expect(finished == ["finished 192"])
        // Then #2 becomes the sync peer.
        #expect(bench.downloader.followedPeer == b)
    }

    @Test(
        "a failed import is penalized only if the peer caused it",
        arguments: [
            (ImportError.Reason.header(.brokenRule(.seal)), ["report invalidBlock #1"]),
            (.block(.stateRoot), ["report invalidBlock #1"]),
            (.execution(.inTransaction(index: 0, .nonceExhausted)), ["report invalidBlock #1"]),
            (.execution(.inTransaction(index: 0, .contractCreation)), []),
            (.unknownParent(.zero), []),
            (.storage(.diskFull(reason: "")), []),
            (.header(.futureBlock(until: Instant(unixSeconds: 1_000_007))), []),
        ])
    func importFails(reason: ImportError.Reason, actions: [String]) throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        _ = bench.work()
        _ = bench.answer(Self.chain.blocks[69...110])
        _ = bench.work()
        _ = bench.answer()
        #expect(bench.work() == ["import 101...110"])
        #expect(bench.imported(reason) == actions)
        #expect(bench.downloader.held.blocks == 0)
        // Retried after five seconds, or at a future block's timestamp.
        var wait = Duration.seconds(5)
        if case .header(.futureBlock) = reason { wait = .seconds(7) }
        #expect(bench.downloader.deadline == bench.now + wait)
        #expect(bench.wait(wait) == ["find"])
    }

    @Test("reports syncing only after valid blocks, with more to come")
    func announcesProgress() throws {
        let bench = try Bench(Self.chain, upTo: 0)
        _ = bench.join(a, at: 300)
        _ = bench.work()
        _ = bench.answer()
        _ = bench.work()
        bench.requests.removeFirst()
        _ = bench.answer()
        #expect(bench.work() == ["import 1...16"])
        #expect(bench.downloader.progress == nil)
        #expect(bench.imported() == ["started 300", "progress 16/300"])
        #expect(bench.downloader.progress == DownloadProgress(current: 16, target: 300))
        #expect(bench.leave(a) == ["finished 16"])
        #expect(bench.downloader.progress == nil)

        // The same, but the blocks are invalid.
        let lied = try Bench(Self.chain, upTo: 0)
        _ = lied.join(a, at: 300)
        _ = lied.work()
        _ = lied.answer()
        _ = lied.work()
        lied.requests.removeFirst()
        _ = lied.answer()
        _ = lied.work()
        #expect(lied.imported(.header(.brokenRule(.seal))) == ["report invalidBlock #1"])
        #expect(lied.downloader.progress == nil)
    }

    @Test("forged headers after a few valid blocks don't make the node report syncing", arguments: [7, 8])
    func fewValidBlocks(count: Int) throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 120)
        _ = bench.work()
        _ = bench.answer(Self.chain.blocks[69...120])
        _ = bench.work()
        _ = bench.answer(Self.chain.blocks[101...(100 + count)])
        #expect(bench.work().last == "import 101...\(100 + count)")
        _ = bench.imported()
        #expect((bench.downloader.progress != nil) == (count == 8))
    }

    @Test("no session starts during an import")
    func waitsForImport() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        _ = bench.work()
        _ = bench.answer(Self.chain.blocks[69...110])
        _ = bench.work()
        _ = bench.answer()
        _ = bench.work()
        #expect(bench.leave(a) == [])
        #expect(bench.join(b, at: 200) == [])
        #expect(bench.downloader.deadline == nil)
        #expect(bench.imported() == ["find"])
    }

    @Test("backs off exponentially from a failing peer")
    func backOff() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        for seconds in [5, 10, 20, 40, 80, 160, 300, 300] {
            #expect(bench.work() == ["headers 69+192 #1"])
            bench.requests = []
            #expect(bench.wait(.seconds(5)) == ["report requestTimeout #1"])
            #expect(bench.downloader.deadline == bench.now + .seconds(seconds))
            #expect(bench.wait(.seconds(seconds)) == ["find"])
        }
    }

    @Test("invalid headers end the session, but a reorg of the peer's chain isn't penalized")
    func lyingHeaders() throws {
        let branch = Self.chain.branch(after: 150, length: 250, salt: 4)
        func followed() throws -> Bench {
            let bench = try Bench(Self.chain, upTo: 0)
            _ = bench.join(a, at: 400)
            _ = bench.work()
            _ = bench.answer()
            #expect(bench.work() == ["headers 193+192 #1", "bodies 16 #1"])
            return bench
        }
        let moved = try followed()
        #expect(moved.answer(branch.blocks[193...384]) == ["decode 192 headers"])
        #expect(moved.work() == [])
        #expect(moved.downloader.held.blocks == 192)

        let gap = try followed()
        _ = gap.answer(Self.chain.blocks[194...385])
        #expect(gap.work() == ["report invalidResponse #1"])
        let mixed = try followed()
        _ = mixed.answer(Self.chain.blocks[193...200] + branch.blocks[201...210])
        #expect(mixed.work() == ["report invalidResponse #1"])
        let excess = try followed()
        #expect(excess.answer(Self.chain.blocks[193...385]) == ["report protocolBreach #1"])
        // The blocks queued earlier are still completed.
        #expect(excess.downloader.held.blocks == 192)
    }

    @Test("a response of the wrong kind is a protocol breach, and ends the request")
    func wrongKind() throws {
        let bench = try Bench(Self.chain, upTo: 100)
        _ = bench.join(a, at: 110)
        _ = bench.work()
        let id = bench.requests[0].id
        #expect(bench.bodies([], id: id, from: a) == ["report protocolBreach #1"])
        #expect(bench.downloader.followedPeer == nil)
        #expect(bench.headers([], id: id, from: a) == ["report unsolicitedResponse #1"])
    }
}

extension BlockDownloader {
    var followedPeer: Peer? { lead.flatMap { sessions[$0]?.peer } }
}
