import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingGossip

@Suite("A blob transaction arrives if honest peers have enough of it") struct BlobDeliveryTests {
    private struct Holder {
        enum Conduct: CaseIterable { case honest, withoutCells, falseCells, silent }

        let peer: Peer
        var cells = CellMask.all
        var conduct = Conduct.honest
    }

    /// Lets the holders announce the transactions and respond for a minute. Returns those that arrived intact.
    private func arrivals(of transactions: [PooledTransaction], from holders: [Holder], isBusyOnce: Bool = false)
        -> Set<Hash32>
    {
        var isBusy = isBusyOnce
        var rounds = GossipRounds()
        rounds.gossip.takesBlobs = true
        rounds.gossip.acceptAnyCells()
        rounds.join(holders.map(\.peer))
        var arrived: Set<Hash32> = []
        var announcers = holders[...]
        let end = rounds.now + .seconds(60)
        while rounds.now < end {
            if let holder = announcers.popFirst() {
                let entries = transactions.map {
                    TransactionAnnouncements.Entry($0, version: EthVersion(of: holder.peer))
                }
                rounds.receive(
                    .newPooledTransactionHashes(TransactionAnnouncements(entries, cells: holder.cells)),
                    from: holder.peer)
            }
            rounds.wait(.milliseconds(50))
            let sent = rounds.actions()
            for holder in holders {
                let number = holder.peer.connection.rawValue
                #expect(holder.conduct != .honest || sent.offences[number] == nil)
                for request in sent.requests where request.peer == number {
                    let items = transactions.filter { request.hashes.contains($0.hash) }.map(
                        EthVersion(of: holder.peer).item)
                    rounds.receive(
                        .pooledTransactions(requestID: request.id, EncodedList(encoded: items)), from: holder.peer)
                }
                for (peer, id, request) in sent.cellRequests where peer == number && holder.conduct != .silent {
                    #expect(request.cells.isSubset(of: holder.cells))
                    let cell = [UInt8](repeating: holder.conduct == .honest ? 9 : 0xee, count: BlobSidecar.bytesPerCell)
                    let hashes = holder.conduct == .withoutCells ? [] : request.hashes
                    let groups = hashes.map { _ in Array(repeating: cell[...], count: request.cells.count) }
                    rounds.receive(
                        .cells(requestID: id, CellsResponse(hashes: hashes, groups: groups, cells: request.cells)),
                        from: holder.peer)
                }
                for hash in sent.validate.filter({ $0.peer == number }).flatMap(\.hashes) {
                    guard !isBusy else {
                        isBusy = false
                        rounds.gossip.validated(hash, error: .queueFull, from: holder.peer, now: rounds.now)
                        continue
                    }
                    let blob = sent.fresh.first { $0.hash == hash }?.sidecar?.blobs.first ?? []
                    let isIntact = !blob.isEmpty && (0..<64).allSatisfy { BlobSidecar.cell($0, of: blob).last == 9 }
                    rounds.gossip.validated(
                        hash, error: isIntact ? nil : .falseBlobs, from: holder.peer, now: rounds.now)
                    guard isIntact else { continue }
                    arrived.insert(hash)
                    rounds.gossip.included([hash], now: rounds.now)
                }
            }
        }
        return arrived
    }

    @Test func moreThanMayWaitForCells() throws {
        let transactions = try (0..<40).map { try Wallet($0).blobs(0) }
        #expect(arrivals(of: transactions, from: [Holder(peer: makePeer(1, version: .eth72))]).count == 40)
    }

    @Test func aBusyHolderOfAllCellsIsNotCombinedWithAFaultyPeer() throws {
        let transactions = try (0..<20).map { try Wallet($0).blobs(0) }
        let faulty = Holder(peer: makePeer(2, version: .eth72), cells: CellMask(0..<63), conduct: .falseCells)
        #expect(arrivals(of: transactions, from: [faulty, Holder(peer: makePeer(1, version: .eth72))]).count == 20)
    }

    @Test func aPeerAnnouncesMoreCellsLater() throws {
        let holders = [CellMask(0..<8), .all].map { Holder(peer: makePeer(1, version: .eth72), cells: $0) }
        var rounds = GossipRounds()
        rounds.gossip.takesBlobs = true
        rounds.gossip.acceptAnyCells()
        rounds.join([holders[0].peer])
        let entry = TransactionAnnouncements.Entry(try Wallet(1).blobs(0), version: .eth72)
        for holder in holders {
            rounds.receive(
                .newPooledTransactionHashes(TransactionAnnouncements([entry], cells: holder.cells)), from: holder.peer)
            #expect(rounds.actions().requests.isEmpty == (holder.cells != .all))
        }
    }

    @Test func blobsThatWaitForRoomDelayNoOtherTransaction() throws {
        var limits = TransactionGossipLimits()
        limits.waitingForCellsPerPeer = 1
        var rounds = GossipRounds(limits: limits)
        let peer = makePeer(1, version: .eth72)
        rounds.gossip.takesBlobs = true
        rounds.join([peer])
        let all = try (0..<3).map { try Wallet($0).blobs(0) } + [PooledTransaction(Wallet(9).transfer(0))]
        let entries = all.map { TransactionAnnouncements.Entry($0, version: .eth72) }
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries, cells: .all)), from: peer)
        #expect(rounds.actions().requests.map(\.hashes) == [[all[3].hash, all[0].hash]])
    }

    @Test func aSilentPeerLeavesRoomForOthersAndStallsOnce() throws {
        var limits = TransactionGossipLimits()
        limits.waitingForCells = 6
        var rounds = GossipRounds(limits: limits)
        let peers = [makePeer(1, version: .eth72), makePeer(2, version: .eth72)]
        rounds.gossip.takesBlobs = true
        rounds.join(peers)
        let arrival = Arrival(bytes: 10 << 20, duration: .zero, isPartial: false)
        rounds.gossip.egress.link.record(arrival, from: peers[1].connection, now: rounds.now)
        let all = try (0..<7).map { try Wallet($0).blobs(0) }
        func offer(_ transactions: some Sequence<PooledTransaction>, by peer: Peer) throws -> Int {
            let entries = transactions.map { TransactionAnnouncements.Entry($0, version: .eth72) }
            rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements(entries, cells: .all)), from: peer)
            let request = try #require(rounds.actions().requests.first)
            let items = all.filter { request.hashes.contains($0.hash) }.map(EthVersion.eth72.item)
            rounds.receive(.pooledTransactions(requestID: request.id, EncodedList(encoded: items)), from: peer)
            return rounds.actions().cellRequests.count
        }
        #expect(try offer(all[..<6], by: peers[0]) == 4)
        #expect(try offer(all[6...], by: peers[1]) == 1)
        rounds.wait(.seconds(10))
        #expect(rounds.actions().offences[1] == [.requestTimeout])
        // Its room leaves with a peer, even if another one claims to have the cells.
        let entry = TransactionAnnouncements.Entry(all[6], version: .eth72)
        rounds.receive(.newPooledTransactionHashes(TransactionAnnouncements([entry], cells: .all)), from: peers[0])
        rounds.gossip.peerLeft(peers[1], now: rounds.now)
        #expect(all.count { rounds.gossip.cells.contains($0.hash) } == 6)
    }

    @Test func aResponseThatKeepsArrivingTimesOutInTheEnd() {
        let peer = makePeer(1)
        let start = Instant(unixSeconds: 1_000)
        var link = Downlink()
        var budget = FetchBudget(link, expected: [])
        var fetch = budget.request(bytes: 1_000, of: peer, patience: .seconds(1), now: start)
        let seconds = (1...300).first { second in
            let now = start + .seconds(second)
            link.record(Arrival(bytes: 1_100, duration: .seconds(1), isPartial: true), from: peer.connection, now: now)
            while fetch.advance(link, timeout: .seconds(5), now: now) != nil {}
            return fetch.hasTimedOut
        }
        #expect(seconds == 256)
    }

    @Test(arguments: 1...12 as ClosedRange<UInt64>) func besideAFaultyPeer(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        let order = (0..<128).shuffled(using: &random)
        let shares = [[], [0..<64], [0..<32, 32..<64], [0..<40, 20..<64]][Int(seed % 4)]
        var holders = shares.enumerated().map {
            Holder(peer: makePeer(UInt64($0) + 1, version: .eth72), cells: CellMask(order[$1]))
        }
        if holders.isEmpty { holders = [Holder(peer: makePeer(1, version: .eth68))] }
        let conduct = Holder.Conduct.allCases[1 + Int(seed % 3)]
        let cells = Bool.random(using: &random) ? CellMask.all : CellMask(order[64..<96])
        holders.insert(Holder(peer: makePeer(9, version: .eth72), cells: cells, conduct: conduct), at: 0)
        let transaction = try Wallet(1).blobs(0)
        #expect(arrivals(of: [transaction], from: holders, isBusyOnce: seed > 6) == [transaction.hash])
    }
}
