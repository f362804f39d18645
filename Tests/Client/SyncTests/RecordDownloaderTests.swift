import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingTrie
import Testing

@testable import StarlingSync

@Suite("Receipts and access lists of blocks that weren't executed")
struct RecordDownloaderTests {
    private let now = Instant(unixSeconds: 1_000)

    private func receipt(_ gas: UInt64, bytes: Int = 10) -> Receipt {
        let log = Log(address: Address(), topics: [], data: [UInt8](repeating: 1, count: bytes))
        return Receipt(type: 2, status: .succeeded, cumulativeGasUsed: gas, logs: [log])
    }

    private func runUntilIdle(
        _ downloader: inout Standalone<RecordDownloader>, _ records: Records, version: EthVersion = .eth71,
        gone: Peer? = nil,
        _ change: (Peer, EthMessage) -> EthMessage = { $1 }
    ) -> [Offence] {
        var offences: [Offence] = []
        for _ in 0..<200 {
            let actions = downloader.takeActions()
            guard !actions.isEmpty else { return offences }
            for action in actions {
                switch action {
                case .send(_, let peer) where peer == gone: break
                case .send(let message, let peer):
                    guard let answer = ChainServer(records.full).answer(to: message, version: version) else { continue }
                    switch change(peer, answer) {
                    case .blockBodies(let id, let list):
                        downloader.received(.bodies(list), requestID: id, from: peer, now: now)
                    case .receipts(let id, let list):
                        downloader.received(.receipts(list), requestID: id, from: peer, now: now)
                    case .blockAccessLists(let id, let list):
                        downloader.received(.accessLists(list), requestID: id, from: peer, now: now)
                    default: Issue.record("another message")
                    }
                case .ask(let message, let peer):
                    guard case .request(let id, let request) = message,
                        case .response(_, _, let items)? = try? StateServer(records.full).response(
                            to: request, id: id, maxBytes: 2 << 20),
                        let lists = try? EncodedRecords(accessLists: items)
                    else { continue }
                    downloader.received(lists, requestID: id, from: peer, now: now)
                case .run(let task): downloader.taskCompleted(task.run(on: records.bare), now: now)
                case .report(let offence, _): offences.append(offence)
                case .credit: break
                case .failed(let why): Issue.record("\(why)")
                }
            }
        }
        Issue.record("it doesn't end")
        return offences
    }

    private func peer(_ number: UInt64, _ version: EthVersion = .eth71) -> Peer {
        var peer = Peer.numbered(number)
        peer.version = version.number
        return peer
    }

    @Test func aResponseAfterItsTimeoutIsUsed() throws {
        let records = try Records([[receipt(1)]])
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 1), now: now)
        #expect(runUntilIdle(&downloader, records, gone: peer(1)).isEmpty)
        downloader.deadlineReached(now: now + .seconds(10))
        #expect(runUntilIdle(&downloader, records, gone: peer(1)) == [.requestTimeout])
        let late = EncodedReceipts(records.receipts, form: .withoutBloom)
        downloader.received(.receipts(late), requestID: 1, from: peer(1), now: now + .seconds(12))
        #expect(runUntilIdle(&downloader, records, gone: peer(1)).isEmpty)
        #expect(downloader.firstMissing == 2)
    }

    @Test(arguments: [EthVersion.eth69, .eth71])
    func downloadsAllReceipts(version: EthVersion) throws {
        let records = try Records((1...150).map { number in (0..<number % 4).map { receipt(UInt64($0 + 1)) } })
        var downloader = Standalone(records: .receipts)
        for number in 1...2 { downloader.peerJoined(peer(UInt64(number), version), now: now) }
        downloader.wantedChanged(to: WantedBlocks(last: 150), now: now)
        #expect(runUntilIdle(&downloader, records, version: version).isEmpty)
        for number in 1...150 {
            let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
            #expect(try records.bare.receipts(hash) == records.receipts[number - 1])
        }
        // A new downloader has nothing to do.
        var next = Standalone(records: .receipts)
        next.peerJoined(peer(1), now: now)
        next.wantedChanged(to: WantedBlocks(last: 150), now: now)
        #expect(
            runUntilIdle(&next, records) { _, _ in
                Issue.record("a request")
                return .blockAccessLists(requestID: 0, EncodedItems([[UInt8]]()))
            }.isEmpty)
    }

    @Test("downloads a block's receipts in parts if they exceed a message")
    func parts() throws {
        let records = try Records([[receipt(1)], (1...5).map { receipt($0, bytes: 3 << 20) }, [receipt(1)]])
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 3), now: now)
        #expect(runUntilIdle(&downloader, records).isEmpty)
        for number in 1...3 {
            let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
            #expect(try records.bare.receipts(hash) == records.receipts[number - 1])
        }
    }

    /// Runs all tasks, and returns the requests that were sent and the offences.
    private func step(_ downloader: inout Standalone<RecordDownloader>, _ records: Records, now: Instant) -> (
        requests: [(message: EthMessage, peer: Peer)], offences: [Offence]
    ) {
        var requests: [(message: EthMessage, peer: Peer)] = []
        var offences: [Offence] = []
        while case let actions = downloader.takeActions(), !actions.isEmpty {
            for action in actions {
                switch action {
                case .send(let message, let peer): requests.append((message, peer))
                case .run(let task): downloader.taskCompleted(task.run(on: records.bare), now: now)
                case .report(let offence, _): offences.append(offence)
                default: break
                }
            }
        }
        return (requests, offences)
    }

    /// Answers a request for receipts with at most this many blocks.
    private func answer(
        _ request: (message: EthMessage, peer: Peer), _ downloader: inout Standalone<RecordDownloader>,
        _ records: Records, limit: Int = .max, now: Instant
    ) throws {
        guard case .receipts(let id, var list)? = ChainServer(records.full).answer(to: request.message, version: .eth71)
        else { throw CancellationError() }
        if list.count > limit {
            list = EncodedReceipts(Array(repeating: records.receipts[0], count: limit), form: .withoutBloom)
        }
        downloader.received(.receipts(list), requestID: id, from: request.peer, now: now)
    }

    @Test("a peer finishes partial receipts before it gets other work")
    func partsBeforeOtherWork() throws {
        let records = try Records([(1...5).map { receipt($0, bytes: 3 << 20) }] + (1...40).map { [receipt($0)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 41), now: now)
        let first = try #require(step(&downloader, records, now: now).requests.first)
        try answer(first, &downloader, records, now: now + .seconds(2))
        let requests = step(&downloader, records, now: now + .seconds(2)).requests
        #expect(requests.count == 1 && downloader.scheduler.pending.map(\.content.hasPartialReceipts) == [true])
        try answer(try #require(requests.last), &downloader, records, now: now + .seconds(4))
        let hash = try #require(try records.bare.canonicalHash(1))
        #expect(!step(&downloader, records, now: now + .seconds(4)).requests.isEmpty)
        #expect(try records.bare.receipts(hash) == records.receipts[0])
    }

    @Test("silent peers that fill the limit of requests don't keep new work from the fastest peer")
    func fastestPeerHasRoom() throws {
        let records = try Records((1...1_000).map { _ in [receipt(1)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 1_000), now: now)
        var request = try #require(step(&downloader, records, now: now).requests.first)
        for number: UInt64 in 2...20 { downloader.peerJoined(peer(number), now: now) }
        var most = 0
        for turn in 1...8 {
            let time = now + .milliseconds(10 * turn)
            try answer(request, &downloader, records, limit: 8, now: time)
            request = try #require(step(&downloader, records, now: time).requests.first { $0.peer == peer(1) })
            most = max(most, downloader.scheduler.pendingCount(of: .receipts))
        }
        #expect(most > 16)
    }

    @Test(
        "pipelined requests that time out together are one offence, even after an empty response",
        arguments: [false, true])
    func oneStall(isOneEmpty: Bool) throws {
        let records = try Records((1...200).map { _ in [receipt(1)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 200), now: now)
        let first = try #require(step(&downloader, records, now: now).requests.first)
        try answer(first, &downloader, records, limit: 8, now: now + .milliseconds(10))
        let requests = step(&downloader, records, now: now + .milliseconds(10)).requests
        try #require(requests.count == 4)
        if isOneEmpty { try answer(requests[0], &downloader, records, limit: 0, now: now + .milliseconds(20)) }
        downloader.deadlineReached(now: now + .seconds(11))
        #expect(step(&downloader, records, now: now + .seconds(11)).offences == [.requestTimeout])
        #expect(downloader.scheduler.peers[peer(1).connection]?[.receipts].failures == (isOneEmpty ? 2 : 1))
    }

    @Test("penalizes invalid records and oversized partial receipts, and retries with other peers")
    func liars() throws {
        for isCut in [false, true] {
            let records = try Records((1...5).map { [receipt($0)] })
            var downloader = Standalone(records: .receipts)
            let (liar, honest) = (peer(1), peer(2))
            downloader.peerJoined(liar, now: now)
            downloader.wantedChanged(to: WantedBlocks(last: 5), now: now)
            let offences = runUntilIdle(&downloader, records) { _, message in
                guard case .receipts(let id, _) = message else { return message }
                var invalid = EncodedReceipts(
                    isCut ? [[], [], [], [], (1...6_667).map { receipt($0) }] : [[receipt(77)]], form: .withoutBloom)
                invalid.isLastIncomplete = isCut
                return .receipts(requestID: id, invalid)
            }
            #expect(offences == [.invalidResponse])
            downloader.peerJoined(honest, now: now)
            #expect(runUntilIdle(&downloader, records).isEmpty)
            let hash = try #require(try records.bare.canonicalHash(5))
            #expect(try records.bare.receipts(hash) == records.receipts[4])
        }
    }

    @Test(arguments: ["omitted", "placeholder", "empty last list", "only an empty list", "part of a later block"])
    func honestPartialReceiptsAreNotPenalized(form: String) throws {
        let records = try Records((1...5).map { [receipt($0), receipt($0 + 10)] })
        let all = records.receipts
        let lists: [[Receipt]] =
            switch form {
            case "omitted": [all[0], all[2], all[4]]
            case "placeholder": [all[0], [], all[2]]
            case "empty last list": [all[0], all[1], []]
            case "only an empty list": [[]]
            default: [all[0], [all[2][0]]]
            }
        var first: EncodedReceipts? = EncodedReceipts(lists, form: .withoutBloom)
        first?.isLastIncomplete = !["omitted", "placeholder"].contains(form)
        var downloader = Standalone(records: .receipts)
        downloader.wantedChanged(to: WantedBlocks(last: 5), now: now)
        for number: UInt64 in 1...2 {
            downloader.peerJoined(peer(number), now: now)
            let offences = runUntilIdle(&downloader, records) { _, message in
                first.take().map { .receipts(requestID: message.requestID ?? 0, $0) } ?? message
            }
            #expect(offences.isEmpty)
        }
        for number in 1...5 {
            let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
            #expect(try records.bare.receipts(hash) == all[number - 1])
        }
    }

    @Test("a reorganization during a look-up or a request loses no block")
    func reorganization() throws {
        for isLookingUp in [true, false] {
            let records = try Records((1...200).map { [receipt($0)] })
            var downloader = Standalone(records: .receipts)
            downloader.wantedChanged(to: WantedBlocks(last: 150), now: now)
            if isLookingUp {
                downloader.wantedChanged(to: WantedBlocks(last: 200), changed: 90, now: now)
            } else {
                for case .run(let task) in downloader.takeActions() {
                    downloader.taskCompleted(task.run(on: records.bare), now: now)
                }
                // It is asked for the first blocks, and disconnects after a reorg from block 41.
                downloader.peerJoined(peer(1), now: now)
                downloader.wantedChanged(to: WantedBlocks(last: 200), changed: 41, now: now)
                downloader.peerLeft(peer(1), now: now)
            }
            downloader.peerJoined(peer(2), now: now)
            #expect(runUntilIdle(&downloader, records, gone: peer(1)).isEmpty)
            for number in 1...200 {
                let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
                #expect(try records.bare.receipts(hash) == records.receipts[number - 1], "\(number)")
            }
        }
    }

    @Test("peers that answer and leave can't queue more checks than there may be requests")
    func departedPeers() throws {
        let records = try Records((1...1_000).map { [receipt($0)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 1_000), now: now)
        var checks = 0
        for _ in 0..<2 {
            for case .run(let task) in downloader.takeActions() {
                downloader.taskCompleted(task.run(on: records.bare), now: now)
            }
            downloader.peerLeft(peer(1), now: now)
        }
        for number: UInt64 in 2...40 {
            downloader.peerJoined(peer(number), now: now)
            for case .send(let message, let asked) in downloader.takeActions() where asked == peer(number) {
                guard case .receipts(let id, let list)? = ChainServer(records.full).answer(to: message, version: .eth71)
                else { continue }
                downloader.received(.receipts(list), requestID: id, from: asked, now: now)
                checks += 1
            }
            downloader.peerLeft(peer(number), now: now)
        }
        #expect(checks == 16)
    }

    @Test("on a low disk, paused backfill stores only what the workers already have", arguments: [true, false])
    func pausedBackfill(isDiskLow: Bool) throws {
        let records = try Records((1...400).map { [receipt($0)] })
        var downloader = Standalone(records: .receipts, order: .newestFirst)
        func storedCount() throws -> Int {
            try (1...400).count { try records.bare.canonicalHash($0).flatMap(records.bare.receipts) != nil }
        }
        for number: UInt64 in 1...10 { downloader.peerJoined(peer(number), now: now) }
        downloader.wantedChanged(to: WantedBlocks(last: 400), now: now)
        let requests = step(&downloader, records, now: now).requests
        try #require(requests.count == 10)
        for request in requests.prefix(7) { try answer(request, &downloader, records, now: now) }
        downloader.downloader.isDiskLow = isDiskLow
        downloader.wantedChanged(to: WantedBlocks(last: 0), changed: .max - 1, now: now)
        for request in requests.suffix(3) { try answer(request, &downloader, records, now: now) }
        #expect(runUntilIdle(&downloader, records).isEmpty)
        // Each response has 16 blocks, and the first seven have caused further requests.
        let count = try storedCount()
        #expect(isDiskLow ? count == 2 * 16 : count > 10 * 16)
        downloader.downloader.isDiskLow = false
        downloader.wantedChanged(to: WantedBlocks(last: 400), changed: .max - 1, now: now)
        #expect(runUntilIdle(&downloader, records).isEmpty)
        #expect(try storedCount() == 400)
    }

    @Test("each peer may continue one block's receipts, earns nothing by parts, and holds none after a timeout")
    func partialReceiptsAreShared() throws {
        let records = try Records((1...1_000).map { [receipt($0), receipt($0 + 1_000)] })
        var downloader = Standalone(records: .receipts)
        for number: UInt64 in 1...40 { downloader.peerJoined(peer(number), now: now) }
        downloader.wantedChanged(to: WantedBlocks(last: 1_000), now: now)
        _ = step(&downloader, records, now: now)
        var senders: Set<ConnectionID> = []
        // Each peer begins blocks, and never continues them.
        for turn in 1...80 {
            let time = now + .milliseconds(100 * turn)
            downloader.deadlineReached(now: time)
            for request in downloader.scheduler.pending where !request.content.hasPartialReceipts {
                var part = EncodedReceipts([[receipt(1)]], form: .withoutBloom)
                part.isLastIncomplete = true
                downloader.received(.receipts(part), requestID: request.id, from: request.peer, now: time)
                senders.insert(request.peer.connection)
            }
            _ = step(&downloader, records, now: time)
            let holders = downloader.scheduler.pending.filter(\.content.hasPartialReceipts).map(\.peer.connection)
            #expect(Set(holders) == senders && holders.count < 16 + senders.count)
        }
        #expect(senders.count > 16 && !downloader.scheduler.peers.values.contains { $0[.receipts].isProven })
        downloader.deadlineReached(now: now + .seconds(30))
        #expect(step(&downloader, records, now: now + .seconds(30)).offences.contains(.requestTimeout))
        let kept = downloader.scheduler.peers.values.flatMap(\.expired).filter(\.content.hasPartialReceipts)
        #expect(kept.isEmpty)
    }

    @Test func aPartEarnsNothingBesideAValidBlock() throws {
        let records = try Records((1...4).map { [receipt($0), receipt($0 + 100)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 4), now: now)
        let id = try #require(step(&downloader, records, now: now).requests.first?.0.requestID)
        var response = EncodedReceipts([records.receipts[0], [receipt(1, bytes: 100_000)]], form: .withoutBloom)
        response.isLastIncomplete = true
        downloader.received(.receipts(response), requestID: id, from: peer(1), now: now)
        _ = step(&downloader, records, now: now)
        let valid = EncodedReceipts([records.receipts[0]], form: .withoutBloom).payload.count
        #expect(downloader.scheduler.peers[peer(1).connection]?[.receipts].responseBytes == valid)
    }

    @Test("resumes after the disk was full", arguments: ["look-up", "receipts"])
    func fullDisk(task: String) throws {
        let records = try Records((1...60).map { [receipt($0)] })
        var downloader = Standalone(records: .receipts)
        downloader.peerJoined(peer(1), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 60), now: now)
        var runs = 0
        while runs < (task == "look-up" ? 1 : 2) {
            for action in downloader.takeActions() {
                if case .send(let message, let peer) = action,
                    case .receipts(let id, let list)? = ChainServer(records.full).answer(to: message, version: .eth71)
                {
                    downloader.received(.receipts(list), requestID: id, from: peer, now: now)
                } else if case .run(let work) = action {
                    runs += 1
                    let isFailing = task == "look-up" || runs == 2
                    let store = isFailing ? ChainStore(FullStore(records.bare.store)) : records.bare
                    downloader.taskCompleted(work.run(on: store), now: now)
                }
            }
        }
        guard case .failed(let why)? = downloader.takeActions().first else { return #expect(Bool(false)) }
        #expect(why.contains("the disk is full") && downloader.firstMissing == nil)
        downloader.deadlineReached(now: try #require(downloader.deadline))
        #expect(runUntilIdle(&downloader, records).isEmpty)
        for number in 1...60 {
            let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
            #expect(try records.bare.receipts(hash) == records.receipts[number - 1], "\(number)")
        }
    }

    @Test("fetches access lists over snap/2 if the peer's eth version has none")
    func accessListsBySnap() throws {
        let records = try Records((1...100).map { _ in [] })
        for version in [1, 2] as [UInt64] {
            var downloader = Standalone(records: .accessLists)
            var snap = Peer.numbered(1)
            snap.version = version
            downloader.peerJoined(peer(1, .eth70), snap: snap, now: now)
            downloader.wantedChanged(to: WantedBlocks(last: 100), now: now)
            #expect(runUntilIdle(&downloader, records).isEmpty)
            for number in 1...100 {
                let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
                #expect(try records.bare.encodedAccessList(hash) == (version == 2 ? Records.accessList(number) : nil))
            }
        }
        var receipts = Standalone(records: .receipts)
        receipts.peerJoined(peer(2, .eth70), snap: peer(2), now: now)
        receipts.wantedChanged(to: WantedBlocks(last: 100), now: now)
        #expect(runUntilIdle(&receipts, records, version: .eth70).isEmpty)
    }

    @Test("requests the blocks passed to fetch first, and only once")
    func urgentBlocks() throws {
        let records = try Records((1...100).map { _ in [] })
        var downloader = Standalone(records: .accessLists)
        downloader.peerJoined(peer(1), now: now)
        let known = BlockID(number: 70, hash: try #require(try records.bare.canonicalHash(70)))
        // Nobody has the other one.
        downloader.fetch([known, BlockID(number: 71, hash: .zero)], now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 60), now: now)
        var counts: [Int] = []
        let offences = runUntilIdle(&downloader, records) { _, answer in
            if case .blockAccessLists(_, let lists) = answer { counts.append(lists.count) }
            return answer
        }
        #expect(offences.isEmpty && counts.first == 2 && counts.reduce(0, +) == 62)
        #expect(try records.bare.encodedAccessList(known.hash) == Records.accessList(70))
    }

    @Test func accessListsAreBackfilledInTheWindowAndAgainAfterAStateDownload() throws {
        let records = try Records((1...400).map { _ in [] })
        var backfill = Backfill()
        var downloads = Downloads.idle
        func stored(head: UInt64, floor: UInt64) throws -> [UInt64] {
            _ = backfill.updateLists(head: head, floor: floor, &downloads, now: now)
            #expect(runUntilIdle(&downloads[.oldAccessLists], records).isEmpty)
            _ = backfill.updateLists(head: head, floor: floor, &downloads, now: now)
            for case .run(let job) in downloads.takeActions(now: now) { _ = job.run(records.bare) }
            return try (1...400).filter { number in
                try records.bare.canonicalHash(number).flatMap { try records.bare.encodedAccessList($0) } != nil
            }
        }
        #expect(try stored(head: 350, floor: 290) == [])
        #expect(try records.bare.firstMissing(in: .accessLists) == 1)
        // The window moves on before the first peer joins.
        #expect(try stored(head: 360, floor: 300) == [])
        downloads[.oldAccessLists].peerJoined(peer(1), now: now)
        #expect(try stored(head: 360, floor: 300) == Array(300...350))
        #expect(try ChainHistory(records.bare).backfilledAccessLists() == 300..<351)
        #expect(try stored(head: 400, floor: 0) == Array(300...350))
        // The next search has a wider window.
        backfill.restartLists()
        _ = backfill.updateLists(head: 400, floor: 0, &downloads, now: now)
        backfill.setDiskLow(true, &downloads, now: now)
        #expect(Downloads.recordKinds.allSatisfy { downloads.records[$0].isDiskLow == $0.isBackfill })
        #expect(try stored(head: 400, floor: 0) == Array(300...350))
        backfill.setDiskLow(false, &downloads, now: now)
        #expect(try stored(head: 400, floor: 0) == Array(1...400))
    }

    /// Earlier releases recorded only the end of the range, after they had backfilled a shorter window.
    @Test(arguments: [nil, 1, 40, 390] as [UInt64?]) func aSearchSkipsOnlyTheRecordedRange(start: UInt64?) throws {
        let records = try Records((1...400).map { _ in [] })
        var batch = WriteBatch()
        batch.put(firstMissing: 391, in: .accessLists)
        try records.bare.store.write(batch, durable: false)
        if let start { try ChainHistory(records.bare).setBackfilledAccessLists(start..<391) }
        var backfill = Backfill()
        var downloads = Downloads.idle
        downloads[.oldAccessLists].peerJoined(peer(1), now: now)
        _ = backfill.updateLists(head: 400, floor: 0, &downloads, now: now)
        #expect(runUntilIdle(&downloads[.oldAccessLists], records).isEmpty)
        // The last 256 blocks of the range are searched again.
        for number in UInt64(1)...400 {
            let list = try records.bare.canonicalHash(number).flatMap { try records.bare.encodedAccessList($0) }
            #expect((list == nil) == (number >= start ?? .max && number < 135), "block \(number)")
        }
    }

    @Test func theWindowCoversWhatConsensusClientsMustServe() throws {
        var backfill = Backfill()
        var downloads = Downloads.idle
        let head: UInt64 = 1_000_000
        _ = backfill.updateLists(head: head, floor: 0, &downloads, now: now)
        let ranges = downloads[.oldAccessLists].takeActions().compactMap { action -> ClosedRange<UInt64>? in
            if case .run(let task) = action, case .lookDown(let numbers) = task.work { numbers } else { nil }
        }
        #expect(ranges == [(head - 14_300 * 32 + 1)...head])
    }

    @Test func accessListsComeFromPeersThatHaveThem() throws {
        let records = try Records((1...100).map { _ in [] })
        var downloader = Standalone(records: .accessLists)
        downloader.peerJoined(peer(1, .eth70), now: now)
        downloader.wantedChanged(to: WantedBlocks(last: 100), now: now)
        #expect(runUntilIdle(&downloader, records).isEmpty)
        #expect(try records.bare.encodedAccessList(try #require(try records.bare.canonicalHash(1))) == nil)
        downloader.peerJoined(peer(2), now: now)
        #expect(runUntilIdle(&downloader, records).isEmpty)
        for number in 1...100 {
            let hash = try #require(try records.bare.canonicalHash(UInt64(number)))
            #expect(try records.bare.encodedAccessList(hash) == Records.accessList(number))
        }
    }

    @Test func partialReceiptsAreBoundedByTheBlocksGas() throws {
        let records = try Records([[receipt(1)]])
        var part = EncodedReceipts([[receipt(1, bytes: 1_000_000)]], form: .withoutBloom)
        part.isLastIncomplete = true
        var downloader = Standalone(records: .receipts)
        downloader.wantedChanged(to: WantedBlocks(last: 1), now: now)
        downloader.peerJoined(peer(1), now: now)
        var parts = 0
        let offences = runUntilIdle(&downloader, records) { _, message in
            parts += 1
            return .receipts(requestID: message.requestID ?? 0, part)
        }
        // 30 million gas, and a fifth in refunds, pay for 4.7 MB.
        #expect(parts == 5 && offences == [.invalidResponse])
    }
}
