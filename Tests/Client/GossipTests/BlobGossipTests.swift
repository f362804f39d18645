import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingGossip
import StarlingPrimitives
import StarlingSansIO
import Testing

/// Transactions with blobs, which peers of eth/72 send in parts.
@Suite struct BlobGossipTests {
    let wallet = Wallet(1)
    /// Two of eth/71, three of eth/72.
    let peers = (1...5).map { makePeer(UInt64($0), version: $0 <= 2 ? .eth71 : .eth72) }

    private func rounds() -> GossipRounds {
        var rounds = GossipRounds()
        rounds.gossip.takesBlobs = true
        rounds.join(peers)
        return rounds
    }

    private func announcement(
        _ transaction: PooledTransaction, by peer: Peer, cells: CellMask = .all
    ) -> EthMessage {
        .newPooledTransactionHashes(
            TransactionAnnouncements([.init(transaction, version: EthVersion(of: peer))], cells: cells))
    }

    private func item(_ transaction: PooledTransaction, by peer: Peer, _ id: UInt64) -> EthMessage {
        .pooledTransactions(requestID: id, EncodedList(encoded: [EthVersion(of: peer).item(transaction)]))
    }

    private func cells(of transaction: PooledTransaction) -> [ArraySlice<UInt8>] {
        (transaction.sidecar?.blobs ?? []).flatMap { blob in (0..<64).map { BlobSidecar.cell($0, of: blob) } }
    }

    private func response(_ transaction: PooledTransaction, cells mask: CellMask = .data) -> CellsResponse {
        CellsResponse(hashes: [transaction.hash], groups: [cells(of: transaction)], cells: mask)
    }

    /// Up to the request for cells, of a transaction that these peers have announced.
    private func askedForCells(
        _ transaction: PooledTransaction, _ announcers: [Peer], _ rounds: inout GossipRounds
    ) throws -> (peer: UInt64, id: UInt64, request: CellsRequest) {
        for peer in announcers { rounds.receive(announcement(transaction, by: peer), from: peer) }
        let request = try #require(rounds.actions().requests.first, "blobs are never sent without a request")
        let peer = try #require(announcers.first { $0.connection.rawValue == request.peer })
        rounds.receive(item(transaction, by: peer, request.id), from: peer)
        let sent = rounds.actions()
        #expect(sent.offences.isEmpty && sent.validate.isEmpty)
        return try #require(sent.cellRequests.first)
    }

    @Test func olderPeersSendThemWhole() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0, count: 2)
        rounds.receive(announcement(transaction, by: peers[0]), from: peers[0])
        let request = try #require(rounds.actions().requests.first)
        rounds.receive(item(transaction, by: peers[0], request.id), from: peers[0])
        let sent = rounds.actions()
        #expect(sent.fresh == [transaction] && sent.offences.isEmpty)
    }

    /// The first peer leaves the blobs out, or sends invalid ones. The other one may have the true ones.
    @Test func afterMissingOrInvalidBlobsTheNextAnnouncerIsAsked() throws {
        for isMissing in [true, false] {
            var rounds = rounds()
            let transaction = try wallet.blobs(0)
            for peer in peers[..<2] { rounds.receive(announcement(transaction, by: peer), from: peer) }
            let request = try #require(rounds.actions().requests.first)
            let peer = peers[Int(request.peer) - 1]
            let sender = EthVersion(of: isMissing ? peers[2] : peer)
            rounds.receive(
                .pooledTransactions(requestID: request.id, EncodedList(encoded: [sender.item(transaction)])), from: peer
            )
            if !isMissing {
                #expect(rounds.actions().fresh == [transaction])
                rounds.gossip.validated(
                    transaction.hash, error: .invalid(.invalidSidecar), from: peer, now: rounds.now)
            }
            let sent = rounds.actions()
            #expect(sent.requests.map(\.peer) == [3 - request.peer], "missing: \(isMissing)")
            if isMissing { #expect(sent.offences == [request.peer: [.protocolBreach]]) }
        }
    }

    @Test(arguments: [(PoolError.invalid(.invalidSidecar), false), (.falseProofs, true), (.falseBlobs, true)])
    func proofsFromBeforeAForkAreNoOffence(error: PoolError, isOffence: Bool) throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0)
        rounds.receive(announcement(transaction, by: peers[0]), from: peers[0])
        let request = try #require(rounds.actions().requests.first)
        rounds.receive(item(transaction, by: peers[0], request.id), from: peers[0])
        rounds.gossip.validated(transaction.hash, error: error, from: peers[0], now: rounds.now)
        #expect(rounds.actions().offences == (isOffence ? [1: [.protocolBreach]] : [:]))
    }

    @Test func fromEth72OnTheCellsFollow() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0, count: 2)
        let asked = try askedForCells(transaction, [peers[2]], &rounds)
        #expect(asked.peer == 3 && asked.request == CellsRequest(hashes: [transaction.hash], cells: .data))
        rounds.receive(.cells(requestID: asked.id, response(transaction)), from: peers[2])
        let sent = rounds.actions()
        #expect(sent.fresh == [transaction] && sent.offences.isEmpty)
        rounds.wait(.seconds(60))
        #expect(rounds.actions().messages == 0)
    }

    @Test func whoHasFewCellsIsNotAsked() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0)
        rounds.receive(announcement(transaction, by: peers[2], cells: CellMask(0..<63)), from: peers[2])
        rounds.wait(.seconds(5))
        #expect(rounds.actions().messages == 0)
        rounds.receive(announcement(transaction, by: peers[3], cells: .data), from: peers[3])
        #expect(rounds.actions().requests.map(\.peer) == [4])
    }

    @Test func withoutAVerifierNothingIsTakenOrServed() throws {
        var rounds = rounds()
        rounds.gossip.takesBlobs = false
        let transaction = try wallet.blobs(0)
        for peer in peers { rounds.receive(announcement(transaction, by: peer), from: peer) }
        rounds.wait(.seconds(5))
        #expect(rounds.actions().messages == 0)
    }

    /// Each row: an answer to the request for cells, and whether it is an offence. Then the next announcer is asked.
    @Test func whatIsNoAnswer() throws {
        let transaction = try wallet.blobs(0, count: 2)
        let other = try wallet.blobs(1)
        var few = response(transaction)
        few.groups = CellsResponse(hashes: [], groups: [cells(of: other)], cells: .data).groups
        let rows: [(CellsResponse, isOffence: Bool)] = [
            (CellsResponse(hashes: [], groups: [], cells: .data), false),
            (response(other), false), (response(transaction, cells: CellMask(0..<10)), false),
            (response(transaction, cells: .all), true), (few, true),
            (
                CellsResponse(
                    hashes: [transaction.hash, other.hash], groups: [cells(of: transaction), cells(of: other)],
                    cells: .data), true
            ),
        ]
        for (index, row) in rows.enumerated() {
            var rounds = rounds()
            let asked = try askedForCells(transaction, [peers[2], peers[3]], &rounds)
            let peer = peers[Int(asked.peer) - 1]
            rounds.receive(.cells(requestID: asked.id, row.0), from: peer)
            let sent = rounds.actions()
            #expect(sent.offences == (row.isOffence ? [asked.peer: [.protocolBreach]] : [:]), "row \(index)")
            let next = try #require(sent.cellRequests.first, "row \(index)")
            #expect(next.peer == 7 - asked.peer)
            // Nobody is left after that.
            rounds.wait(.seconds(5))
            #expect(rounds.actions().offences == [next.peer: [.requestTimeout]])
            rounds.wait(.seconds(60))
            #expect(rounds.actions().messages == 0)
        }
    }

    @Test func falseBlobsAndFalseProofsMayBeOfTwoPeers() throws {
        for (error, culprit) in [(PoolError.falseBlobs, UInt64(4)), (.falseProofs, 3)] {
            var rounds = rounds()
            let transaction = try wallet.blobs(0)
            let asked = try askedForCells(transaction, [peers[2]], &rounds)
            // Another peer has the blobs too, and the first one doesn't answer.
            rounds.receive(announcement(transaction, by: peers[3]), from: peers[3])
            rounds.receive(
                .cells(requestID: asked.id, CellsResponse(hashes: [], groups: [], cells: .data)), from: peers[2])
            let next = try #require(rounds.actions().cellRequests.first)
            #expect(next.peer == 4)
            rounds.receive(.cells(requestID: next.id, response(transaction)), from: peers[3])
            #expect(rounds.actions().validate.map(\.peer) == [4])
            rounds.gossip.validated(transaction.hash, error: error, from: peers[3], now: rounds.now)
            // The true ones may still come, from a peer that wasn't at fault.
            rounds.receive(announcement(transaction, by: peers[4]), from: peers[4])
            let sent = rounds.actions()
            #expect(sent.offences == [culprit: [.protocolBreach]])
            #expect(sent.requests.map(\.peer) == [error == .falseBlobs ? 5 : 4])
        }
    }

    @Test func falseProofsDoNotHideTheOtherAnnouncers() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0)
        let asked = try askedForCells(transaction, [peers[2]], &rounds)
        rounds.receive(announcement(transaction, by: peers[3]), from: peers[3])
        rounds.receive(.cells(requestID: asked.id, response(transaction)), from: peers[2])
        rounds.gossip.validated(transaction.hash, error: .falseProofs, from: peers[2], now: rounds.now)
        rounds.wait(.seconds(2))
        #expect(rounds.actions().requests.map(\.peer) == [4])
    }

    @Test func theyAreAnnouncedWithTheSizeOfEachVersionAndNeverPushed() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0)
        let candidate = PoolCandidate(
            transaction, sender: wallet.address, account: PoolAccount(nonce: 0, balance: ether))
        let ready = try rounds.pool.add(candidate, now: rounds.now).promoted
        rounds.gossip.added(ready, pool: rounds.pool, now: rounds.now)
        var sizes: [UInt64: UInt32] = [:]
        for action in rounds.gossip.takeActions() {
            guard case .send(.newPooledTransactionHashes(let announcements), let receivers) = action else {
                Issue.record("\(action)")
                return
            }
            #expect(announcements.hashes == [transaction.hash] && announcements.cells == .all)
            for peer in receivers { sizes[peer.connection.rawValue] = announcements.sizes[0] }
        }
        let (whole, elided) = (UInt32(transaction.size), UInt32(EthVersion.eth72.announcedSize(of: transaction)))
        #expect(sizes == [1: whole, 2: whole, 3: elided, 4: elided, 5: elided])
        // Each gets it in the form of its version.
        for peer in [peers[0], peers[2]] {
            rounds.receive(.getPooledTransactions(requestID: 1, [transaction.hash]), from: peer)
            guard case .send(.pooledTransactions(1, let list), _)? = rounds.gossip.takeActions().first else {
                Issue.record("no answer")
                return
            }
            #expect(try list.decoded().allSatisfy(EthVersion(of: peer).allows) && list.count == 1)
        }
    }

    @Test func cellsAreServed() throws {
        var rounds = rounds()
        let transaction = try wallet.blobs(0, count: 2)
        let candidate = PoolCandidate(
            transaction, sender: wallet.address, account: PoolAccount(nonce: 0, balance: ether))
        _ = try rounds.pool.add(candidate, now: rounds.now)
        let request = CellsRequest(hashes: [Hash32(), transaction.hash], cells: CellMask([1, 3]))
        rounds.receive(.getCells(requestID: 5, request), from: peers[2])
        let task = try #require(rounds.actions().served.first?.task)
        guard case .cells(5, let response) = task.answer(verifier: nil, maxBytes: 1 << 20) else {
            Issue.record("no cells")
            return
        }
        #expect(response.hashes == [transaction.hash] && response.cells == request.cells)
        // The cells of the first blob come first.
        let all = cells(of: transaction)
        #expect(try response.decodeGroup(0, limit: 4) == [all[1], all[3], all[65], all[67]])
        // The other half has to be computed, which nobody does here.
        rounds.receive(
            .getCells(requestID: 6, CellsRequest(hashes: [transaction.hash], cells: .all)), from: peers[2])
        guard case .cells(6, let none)? = rounds.actions().served.first?.task.answer(verifier: nil, maxBytes: 1 << 20)
        else {
            Issue.record("no cells")
            return
        }
        #expect(none.hashes.isEmpty)
    }

    /// Doubles a blob instead of computing its erasure code.
    private struct Doubler: BlobVerifier {
        func verdict(on sidecar: BlobSidecar) -> BlobVerdict { .valid }
        func cells(of blob: ArraySlice<UInt8>) -> [UInt8] { Array(blob) + blob }
    }

    @Test(arguments: [(1, 128, 127, 1), (8, 1, 127, 6), (8, 1, 0, 8)])
    func theWorkForCellsIsBounded(transactions: UInt64, repeats: Int, cell: Int, served: Int) throws {
        var rounds = rounds()
        let pooled = try (0..<transactions).map { try wallet.blobs($0, count: 6) }
        for transaction in pooled {
            let account = PoolAccount(nonce: 0, balance: ether)
            _ = try rounds.pool.add(
                PoolCandidate(transaction, sender: wallet.address, account: account), now: rounds.now)
        }
        let hashes = pooled.flatMap { Array(repeating: $0.hash, count: repeats) }
        rounds.receive(.getCells(requestID: 5, CellsRequest(hashes: hashes, cells: CellMask([cell]))), from: peers[2])
        let task = try #require(rounds.actions().served.first?.task)
        guard case .cells(5, let response) = task.answer(verifier: Doubler(), maxBytes: task.bytes) else {
            Issue.record("no cells")
            return
        }
        #expect(response.hashes == pooled.prefix(served).map(\.hash))
    }

    @Test func waitingTransactionsAreBounded() throws {
        var limits = TransactionGossipLimits()
        limits.waitingForCellsPerPeer = 2
        var rounds = GossipRounds(limits: limits)
        rounds.measureFastLink()
        rounds.gossip.takesBlobs = true
        rounds.join(peers)
        let all = try (0..<4).map { try wallet.blobs($0) }
        for transaction in all { rounds.receive(announcement(transaction, by: peers[2]), from: peers[2]) }
        var requests = rounds.actions().requests
        var asked = 0
        while let request = requests.first {
            let items = all.filter { request.hashes.contains($0.hash) }.map { EthVersion.eth72.item($0) }
            rounds.receive(.pooledTransactions(requestID: request.id, EncodedList(encoded: items)), from: peers[2])
            let sent = rounds.actions()
            asked += sent.cellRequests.count
            requests = sent.requests
        }
        #expect(asked == 2)
    }
}
