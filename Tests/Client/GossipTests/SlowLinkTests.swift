import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("Fetching and serving transactions on slow links") struct SlowLinkTests {
    private static let large = (0..<8).map {
        PooledTransaction(Wallet($0).transfer(0, gas: 9_000_000, data: [UInt8](repeating: 1, count: 100_000)))
    }

    private var rounds = GossipRounds()

    private mutating func announce(_ transactions: [PooledTransaction], by peer: Peer) {
        let entries = transactions.map { TransactionAnnouncements.Entry($0, version: EthVersion(of: peer)) }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries, cells: .all)), from: peer)
    }

    /// The responses to the node's requests, with their sizes.
    private func responses(to sent: Sent, of transactions: [PooledTransaction], _ peers: [Peer])
        -> [(peer: Peer, message: EthMessage, bytes: Int)]
    {
        sent.requests.map { request in
            let peer = peers[Int(request.peer) - 1]
            let items = transactions.filter { request.hashes.contains($0.hash) }.map(EthVersion(of: peer).item)
            return (peer, .pooledTransactions(requestID: request.id, EncodedList(encoded: items)), items.joined().count)
        }
            + sent.cellRequests.map { peer, id, request in
                let cell = [UInt8](repeating: 9, count: BlobSidecar.bytesPerCell)[...]
                let response = CellsResponse(
                    hashes: request.hashes, groups: [Array(repeating: cell, count: request.cells.count)],
                    cells: request.cells)
                return (peers[Int(peer) - 1], .cells(requestID: id, response), cell.count * request.cells.count)
            }
    }

    /// Fetches over a link that its senders share equally, or that serves them in order. Returns the copies of each transaction.
    private mutating func copies(of transactions: [PooledTransaction], from peers: [Peer], kbits: Int, isFIFO: Bool)
        throws
        -> Double
    {
        rounds.join(peers)
        for peer in peers { announce(transactions, by: peer) }
        var queue: [(peer: Peer, message: EthMessage, bytes: Int)] = []
        var arrived: Set<Hash32> = []
        var total = 0
        for _ in 0..<1_000 where arrived.count < transactions.count {
            let sent = rounds.actions()
            #expect(sent.offences.isEmpty)
            arrived.formUnion(sent.validate.flatMap(\.hashes))
            let new = responses(to: sent, of: transactions, peers)
            total += new.reduce(0) { $0 + $1.bytes }
            queue += new
            rounds.wait(.milliseconds(100))
            let heads = queue.indices.filter { index in
                !queue[..<index].contains { isFIFO || $0.peer == queue[index].peer }
            }
            for index in heads.reversed() {
                let bytes = min(queue[index].bytes, kbits * 100 / 8 / heads.count)
                queue[index].bytes -= bytes
                let arrival = Arrival(bytes: bytes, duration: .milliseconds(100), isPartial: queue[index].bytes > 0)
                rounds.gossip.egress.link.record(arrival, from: queue[index].peer.connection, now: rounds.now)
                guard !arrival.isPartial else { continue }
                let done = queue.remove(at: index)
                rounds.receive(done.message, from: done.peer)
            }
        }
        try #require(arrived.count == transactions.count)
        return Double(total) / Double(transactions.reduce(0) { $0 + $1.size })
    }

    @Test(arguments: [250, 1_000, 4_000], [(1, false), (5, false), (40, false), (40, true)])
    mutating func oneCopyCrossesTheLink(kbits: Int, senders: (count: UInt64, isFIFO: Bool)) throws {
        let peers = (1...senders.count).map { makePeer($0) }
        #expect(try copies(of: Self.large, from: peers, kbits: kbits, isFIFO: senders.isFIFO) <= 1.01)
    }

    @Test(arguments: [250, 2_000], [1, 10] as [UInt64]) mutating func noCellsAreLost(kbits: Int, count: UInt64) throws {
        rounds.gossip.takesBlobs = true
        let transactions = try (0..<8).map { try Wallet($0).blobs(0) }
        let peers = (1...count).map { makePeer($0, version: .eth72) }
        #expect(try copies(of: transactions, from: peers, kbits: kbits, isFIFO: false) <= 1.01)
    }

    @Test mutating func announcingATransactionAsABlobTransactionDelaysItByHalfASecond() {
        rounds.gossip.takesBlobs = true
        let peers = [makePeer(1), makePeer(2)]
        rounds.join(peers)
        let entry = TransactionAnnouncements.Entry(type: 3, size: 800_000, hash: Self.large[0].hash)
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([entry])), from: peers[0])
        announce([Self.large[0]], by: peers[1])
        rounds.wait(.milliseconds(500))
        #expect(rounds.actions().requests.map(\.peer) == [1, 2])
    }

    @Test mutating func largeRequestsDoNotDelayASmallTransaction() {
        let peers = (1...9).map { makePeer($0) }
        rounds.join(peers)
        for (transaction, peer) in zip(Self.large, peers) { announce([transaction], by: peer) }
        let small = PooledTransaction(Wallet(9).transfer(0))
        announce([Self.large[7], small], by: peers[8])
        let requests = rounds.actions().requests
        #expect(requests.map(\.peer) == [1, 2, 3, 4, 9] && requests.last?.hashes == [small.hash])
    }

    @Test mutating func aPeerBeyondItsAllowanceWaitsAndIsNeverDenied() {
        var limits = TransactionGossipLimits()
        limits.servedBurst = 250_000
        limits.servedPerSecond = 50_000
        rounds = GossipRounds(limits: limits)
        rounds.join([makePeer(1)])
        for (index, pooled) in Self.large.enumerated() { rounds.add(Wallet(UInt64(index)), [pooled.transaction]) }
        for (id, pooled) in Self.large.enumerated() {
            rounds.receive(.getPooledTransactions(requestID: UInt64(id), [pooled.hash]), from: makePeer(1))
        }
        let first = rounds.actions().answers
        rounds.wait(.seconds(12))
        #expect(first.count == 2)
        #expect((first + rounds.actions().answers).map(\.hashes) == Self.large.map { [$0.hash] })
    }
}
