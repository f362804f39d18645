import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

@Suite("Concurrent downloaders")
struct DownloadsTests {
    private let now = Instant(unixSeconds: 1_000_000)
    private let local = TestChain(length: 3)
    private let store = ChainStore(MemoryStore())
    private var downloads: Downloads
    private var peer: TestPeer

    init() throws {
        try local.store(upTo: 3, in: store)
        peer = try TestPeer(1, chain: local.branch(after: 3, length: 37, salt: 0))
        downloads = Downloads(
            blocks: BlockDownloader(genesis: local.blocks[0].hash, head: local.head(3), random: NodeRandom(seed: 1)),
            headers: TrustedHeaders(
                try store.trustedChain(), localHead: 3, followsPeers: false, random: NodeRandom(seed: 2)))
    }

    private func join(_ downloads: inout Downloads) {
        let status = EthStatus(
            version: .eth69, networkID: 1, genesisHash: local.blocks[0].hash, forkID: ForkID(hash: 0, next: 0),
            range: BlockRange(earliest: 0, latest: 40, latestHash: peer.chain.tip.hash))
        downloads.peerJoined(peer.peer, status, now: now)
    }

    private func takeActions(_ downloads: inout Downloads) -> [DownloadsAction] {
        downloads.takeActions(now: now)
    }

    @Test("routes each response to its downloader when several use the same peer")
    func responses() {
        var (downloads, peer) = (downloads, peer)
        downloads.trust(peer.chain.tip.hash, now: now)
        join(&downloads)
        var numbers: [UInt64] = []
        var (imported, trusted, offences): (Int, BlockID?, [Offence]) = (0, nil, [])
        while true {
            let actions = takeActions(&downloads)
            guard !actions.isEmpty else { break }
            for action in actions {
                switch action {
                case .send(let request, let receiver):
                    if let number = request.requestID { numbers.append(number) }
                    if let answer = peer.answer(request) { downloads.received(answer, from: receiver, now: now) }
                case .run(let job): downloads.jobCompleted(job.run(store), now: now)
                case .importBlocks(let blocks, let id):
                    imported += blocks.count
                    var outcome = ImportOutcome()
                    outcome.newHead = blocks.last.map { peer.chain.head(Int($0.number)) }
                    downloads.importCompleted(id, outcome, now: now)
                case .trusted(let block, _): trusted = block
                case .report(let offence, _): offences.append(offence)
                default: break
                }
            }
        }
        #expect(imported == 37)
        #expect(trusted?.hash == peer.chain.tip.hash)
        #expect(offences.isEmpty)
        #expect(numbers.count > 3 && Set(numbers).count == numbers.count)
    }

    @Test("a peer whose chain ends before a block doesn't count as offering it", arguments: [0, 3])
    func prunedBlocksWithANewPeer(newcomerHead: Int) throws {
        var downloads = downloads
        var peers = [peer, try TestPeer(2, chain: local)]
        for (peer, range) in zip(peers, [20...40, 0...newcomerHead]) {
            let status = EthStatus(
                version: .eth69, networkID: 1, genesisHash: local.blocks[0].hash, forkID: ForkID(hash: 0, next: 0),
                range: BlockRange(
                    earliest: UInt64(range.lowerBound), latest: UInt64(range.upperBound),
                    latestHash: peer.chain.blocks[range.upperBound].hash))
            downloads.peerJoined(peer.peer, status, now: now)
        }
        var skipped: [UInt64] = []
        func exchange() {
            while case let actions = takeActions(&downloads), !actions.isEmpty {
                for action in actions {
                    switch action {
                    case .send(let request, let receiver):
                        let answer = peers[receiver == peer.peer ? 0 : 1].answer(request)
                        if let answer { downloads.received(answer, from: receiver, now: now) }
                    case .run(let job): downloads.jobCompleted(job.run(store), now: now)
                    case .importHeaders(let headers, _): skipped += headers.map { $0.number }
                    default: break
                    }
                }
            }
        }
        exchange()
        #expect(downloads.blocks.prunedBlock == 4 && downloads.oldestOffered(reaching: 4) == 20)
        _ = downloads.skipPrunedBodies(now: now)
        exchange()
        #expect(skipped == Array(4..<20))
    }

    @Test("penalizes unsolicited responses and those of the wrong kind, which leave the request pending")
    func unsolicited() throws {
        var (downloads, peer) = (downloads, peer)
        downloads.trust(peer.chain.tip.hash, now: now)
        var request: EthMessage?
        for round in 0..<3 where request == nil {
            if round == 0 { join(&downloads) }
            for action in takeActions(&downloads) {
                if case .run(let job) = action { downloads.jobCompleted(job.run(store), now: now) }
                if case .send(let message, _) = action { request = message }
            }
        }
        let sent = try #require(request)
        let number = try #require(sent.requestID)
        func offences(after response: EthMessage) -> [Offence] {
            downloads.received(response, from: peer.peer, now: now)
            return takeActions(&downloads).compactMap { if case .report(let offence, _) = $0 { offence } else { nil } }
        }
        let bodies = EncodedList<BlockBody>([])
        #expect(offences(after: .blockBodies(requestID: number + 1_000, bodies)) == [.unsolicitedResponse])
        let receipts = EncodedReceipts([], form: .withoutBloom)
        #expect(offences(after: .receipts(requestID: number, receipts)) == [.unsolicitedResponse])
        let served = peer.answer(sent)
        let answer = try #require(served)
        #expect(offences(after: answer).isEmpty)
        #expect(offences(after: answer) == [.unsolicitedResponse])
    }
}
