import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDevP2P
@testable import StarlingNodeCore

@Suite("Upload scheduling")
struct UploadTests {
    private let start = Instant(unixSeconds: 1_760_000_000)
    private let rate = 100_000

    private func upload() throws -> Upload {
        Upload([try #require(UploadLimit(bytesPerSecond: Int64(rate)))], now: start)
    }

    /// A message whose frame is `bytes` on the wire, a multiple of 16.
    private func message(_ bytes: Int, _ kind: UploadClass) -> OutboundMessage {
        let message = OutboundMessage(
            capability: 0, id: 0, payload: [UInt8](repeating: 0, count: bytes - 49), uploadClass: kind)
        #expect(message.frameBytes == bytes)
        return message
    }

    private func request(_ bytes: Int, of peer: UInt64, at since: Instant, isIndivisible: Bool = false)
        -> ServingQueue.Entry
    {
        var job = ServingJob(
            name: "serve", ticket: 1, connection: ConnectionID(rawValue: peer), bytes: bytes, since: since
        ) { _ in }
        job.isIndivisible = isIndivisible
        return ServingQueue.Entry(job: job, host: .registered(1))
    }

    private let peer = ConnectionID(rawValue: 1)

    @Test("relaying may use the whole limit regardless of serving, and then queues in order")
    func relay() throws {
        var upload = try upload()
        guard case .serve(_, bytes: 100_000)? = upload.schedule(request(rate, of: 1, at: start), now: start) else {
            Issue.record("a full budget has capacity for a response")
            return
        }
        #expect(upload.admit(message(60_000, .relay), to: peer, now: start) == true)
        #expect(upload.admit(message(40_000, .relay), to: peer, now: start) == true)
        #expect(upload.admit(message(20_000, .relay), to: peer, now: start) == false)
        #expect(upload.admit(message(16_000, .relay), to: peer, now: start) == false)
        #expect(upload.admit(message(160, .control), to: peer, now: start) == true)
        #expect(upload.relayCapacity(now: start) == 0)
        // Control messages are charged to the relay budget.
        #expect(upload.deadline == start + .nanoseconds(201_600_000))
        #expect(upload.release(now: start + .nanoseconds(201_599_999)) == nil)
        guard case .send(peer, let first)? = upload.release(now: start + .nanoseconds(201_600_000)) else {
            Issue.record("the first message should be released")
            return
        }
        #expect(first.frameBytes == 20_000)
        #expect(upload.release(now: start + .nanoseconds(201_600_000)) == nil)
        #expect(upload.status.heldBack.relayDelayed == 2 && upload.status.waitingMessages == 1)
    }

    @Test("serving shares the capacity that relaying leaves among peers")
    func serving() throws {
        var upload = try upload()
        #expect(upload.admit(message(100_000, .relay), to: peer, now: start) == true)
        for id in [1, 1, 2] as [UInt64] {
            #expect(upload.schedule(request(10_000, of: id, at: start), now: start) == nil)
        }
        #expect(upload.deadline == start + .milliseconds(100))
        var served: [UInt64] = []
        for tenth in 1...3 {
            let now = start + .milliseconds(100 * tenth)
            while case .serve(let entry, let bytes)? = upload.release(now: now) {
                #expect(bytes == 10_000)
                served.append(entry.job.connection.rawValue)
            }
        }
        #expect(served == [1, 2, 1])
        #expect(upload.status.heldBack.requestsDelayed == 3)
    }

    @Test("concurrent responses are bounded even without a limit, and the least served peer is next")
    func share() throws {
        var upload = Upload([], maxServing: 2, now: start)
        func servedPeer(_ release: Upload.Release?) -> UInt64? {
            guard case .serve(let entry, bytes: 1_000)? = release else { return nil }
            return entry.job.connection.rawValue
        }
        // One peer sends many requests, and then another sends one.
        for index in 0..<8 {
            #expect(servedPeer(upload.schedule(request(1_000, of: 1, at: start), now: start)) == (index < 2 ? 1 : nil))
        }
        #expect(upload.release(now: start) == nil, "both shared threads are busy")
        #expect(upload.schedule(request(1_000, of: 2, at: start), now: start) == nil)
        #expect(upload.status.heldBack == UploadStatus.HeldBack())
        var served: [UInt64] = []
        for tenth in 1...5 {
            let now = start + .milliseconds(100 * tenth)
            upload.finish(1_000, of: served.last ?? 1, after: .milliseconds(served.last == 2 ? 1 : 100), now: now)
            let next = try #require(servedPeer(upload.release(now: now)))
            served.append(next)
            #expect(upload.release(now: now) == nil)
            if next == 2 { #expect(upload.schedule(request(1_000, of: 2, at: now), now: now) == nil) }
        }
        #expect(served == [2, 2, 2, 2, 2], "a peer with small requests doesn't wait for one with large ones")
        upload.remove(ConnectionID(rawValue: 2))
        upload.finish(1_000, of: 2, now: start)
        #expect(servedPeer(upload.release(now: start)) == 1)
    }

    @Test("the reserved thread serves a peer within its time budget while others occupy the shared ones")
    func reservedThread() {
        var upload = Upload([], maxServing: 1, now: start)
        _ = upload.schedule(request(10, of: 1, at: start), now: start)
        for id in [1, 2, 2, 3] as [UInt64] { _ = upload.schedule(request(10, of: id, at: start), now: start) }
        #expect(upload.release(now: start) == .serve(request(10, of: 2, at: start), bytes: 10))
        #expect(upload.release(now: start) == nil, "there is only one reserved thread")
        let now = start + .milliseconds(100)
        upload.finish(10, of: 2, after: .milliseconds(100), now: now)
        #expect(upload.release(now: now) == .serve(request(10, of: 3, at: start), bytes: 10))
        upload.finish(10, of: 3, now: now)
        #expect(upload.release(now: now) == nil, "one peer has a job running, and the other is over its budget")
        #expect(upload.deadline == start + .seconds(2))
        #expect(upload.release(now: start + .seconds(2)) == .serve(request(10, of: 2, at: start), bytes: 10))
    }

    @Test func aRequestThatWaitsForAnIndivisibleResponseIsServedNext() throws {
        var upload = try upload()
        let whole = request(8 * rate, of: 1, at: start, isIndivisible: true)
        #expect(upload.schedule(whole, now: start) == .serve(whole, bytes: 8 * rate))
        upload.finish(8 * rate, now: start)
        _ = upload.admit(message(8 * rate, .serving), to: peer, now: start)
        let small = request(10, of: 2, at: start)
        for entry in [whole, small] { _ = upload.schedule(entry, now: start) }
        #expect(upload.release(now: start + .seconds(4)) == nil)
        #expect(upload.release(now: start + .seconds(8)) == .serve(small, bytes: 10))
        #expect(upload.release(now: start + .seconds(9)) == .serve(whole, bytes: 8 * rate))
    }

    @Test func aDeadlineWithTwoLimitsReleasesItsRequest() throws {
        // A fifth of the rate: once its burst is used up, a response takes 40 s, and doesn't expire.
        let daily = try #require(UploadLimit(bytesPerDay: Int64(rate) * 17_280))
        var upload = Upload([try #require(UploadLimit(bytesPerSecond: Int64(rate))), daily], now: start)
        _ = upload.admit(message(64, .serving), to: peer, now: start)
        var now = start
        for _ in 0..<200 {
            let whole = request(8 * rate, of: 1, at: now, isIndivisible: true)
            if upload.schedule(whole, now: now) == nil {
                now = max(now, try #require(upload.deadline))
                #expect(upload.release(now: now) == .serve(whole, bytes: 8 * rate))
            }
            upload.finish(8 * rate, now: now)
            _ = upload.admit(message(8 * rate, .serving), to: peer, now: now)
        }
    }

    @Test("among peers with equal service time, the smallest request comes first")
    func smallestFirst() {
        var queue = ServingQueue()
        for (id, bytes) in [(1, 1_000), (2, 10), (3, 100)] as [(UInt64, Int)] {
            #expect(queue.append(request(bytes, of: id, at: start)) == true)
        }
        var served: [UInt64] = []
        while let entry = queue.popFirst() { served.append(entry.job.connection.rawValue) }
        #expect(served == [2, 3, 1])
    }

    @Test("an idle peer accumulates no credit")
    func idlePeersGainNoCredit() throws {
        var queue = ServingQueue()
        for _ in 0..<10 {
            queue.recordServed(peer)
            queue.charge(.seconds(10), to: peer)
        }
        var served: [UInt64] = []
        for _ in 0..<6 {
            for id in [1, 2] as [UInt64] { #expect(queue.append(request(10, of: id, at: start)) == true) }
        }
        while let entry = queue.popFirst() {
            served.append(entry.job.connection.rawValue)
            queue.charge(.seconds(10), to: entry.job.connection)
        }
        #expect(served.prefix(5).count { $0 == 1 } >= 2, "\(served)")
    }

    @Test("an unused reservation is refunded, and an excess delays later responses")
    func refundsReservations() throws {
        var upload = try upload()
        _ = upload.schedule(request(1 << 21, of: 1, at: start), now: start)
        #expect(upload.status.heldBack.answersLimited == 1)
        upload.finish(rate, now: start)
        #expect(upload.admit(message(30_000, .serving), to: peer, now: start) == true)
        guard case .serve(_, bytes: 70_000)? = upload.schedule(request(70_000, of: 1, at: start), now: start) else {
            Issue.record("70,000 bytes are left")
            return
        }
        upload.finish(70_000, now: start)
        #expect(upload.admit(message(170_000, .serving), to: peer, now: start) == true)
        #expect(upload.schedule(request(10, of: 1, at: start), now: start) == nil)
        #expect(upload.deadline == start + .nanoseconds(1_000_100_000))
        // The relay budget is unaffected.
        #expect(upload.relayCapacity(now: start) == rate)
    }

    @Test("a request gets an empty response if it times out or the queue is full")
    func emptied() throws {
        var upload = try upload()
        #expect(upload.admit(message(99_984, .relay), to: peer, now: start) == true)
        for _ in 0..<ServingQueue.maxPerPeer {
            #expect(upload.schedule(request(rate, of: 1, at: start), now: start) == nil)
        }
        guard case .serve(_, bytes: 0)? = upload.schedule(request(rate, of: 1, at: start), now: start) else {
            Issue.record("one too many is answered at once")
            return
        }
        var (answered, emptied) = (0, 0)
        for tick in 1...50 {
            let now = start + .milliseconds(100 * tick)
            while case .serve(_, let bytes)? = upload.release(now: now) {
                if bytes == 0 { emptied += 1 } else { answered += 1 }
            }
            if tick < 40 { #expect(emptied == 0) }
        }
        // One in each of the first seconds, the rest after four.
        #expect(answered == 4 && emptied == ServingQueue.maxPerPeer - 4)
        #expect(upload.status.heldBack.answersEmptied == UInt64(emptied) + 1)
        #expect(upload.status.waitingRequests == 0)
    }

    @Test("the backlog is bounded, and a closed connection's messages are removed")
    func bounds() throws {
        var upload = try upload()
        #expect(upload.admit(message(100_000, .relay), to: peer, now: start) == true)
        for number in 0..<100 {
            let id = ConnectionID(rawValue: UInt64(number % 10))
            #expect(upload.admit(message(10_000, .relay), to: id, now: start) == false)
        }
        // Four seconds' worth.
        #expect(upload.status.waitingBytes == 400_000)
        #expect(upload.status.heldBack.relayDropped == 60)
        for number in 0..<10 as Range<UInt64> { upload.remove(ConnectionID(rawValue: number)) }
        #expect(upload.status.waitingBytes == 0 && upload.status.waitingMessages == 0)
        #expect(upload.deadline == nil)
        #expect(upload.release(now: start + .seconds(10)) == nil)
    }

    @Test("ending a stream drops its queued messages, for that peer and capability only")
    func streams() throws {
        var upload = try upload()
        #expect(upload.admit(message(100_000, .relay), to: peer, now: start) == true)
        func part(_ bytes: Int, of stream: UInt64?) -> OutboundMessage {
            var part = message(bytes, .relay)
            part.stream = stream
            return part
        }
        let other = ConnectionID(rawValue: 2)
        let sizes = [(peer, 160, UInt64?.some(1)), (peer, 176, 2), (peer, 192, nil), (other, 208, 1)]
        for (to, bytes, stream) in sizes { #expect(upload.admit(part(bytes, of: stream), to: to, now: start) == false) }
        var foreign = OutboundMessage(capability: 5, id: 0, payload: [UInt8](repeating: 0, count: 224 - 49))
        foreign.stream = 1
        #expect(upload.admit(foreign, to: peer, now: start) == false)
        var end = message(64, .control)
        end.endedStreams = [1, 9]
        #expect(upload.admit(end, to: peer, now: start) == true)
        #expect(upload.status.waitingMessages == 4 && upload.status.heldBack.relayDropped == 1)
        #expect(upload.status.waitingBytes == 176 + 192 + 208 + 224)
        var left: [Int] = []
        while case .send(_, let message)? = upload.release(now: start + .seconds(9)) { left.append(message.frameBytes) }
        #expect(left == [208, 176, 192, 224])
    }

    @Test("a daily limit is spread over the day, and applies alongside a per-second limit")
    func day() throws {
        let perDay: Int64 = 86_400 * 10_000
        var upload = Upload(
            [try #require(UploadLimit(bytesPerSecond: 500_000)), try #require(UploadLimit(bytesPerDay: perDay))],
            now: start)
        var sent = 0
        // A day in steps of twenty seconds, with a peer that always requests 64,000 bytes more.
        for tick in 0..<4320 {
            let now = start + .seconds(20 * tick)
            for _ in 0..<10 {
                guard case .serve(_, let bytes)? = upload.schedule(request(64_000, of: 1, at: now), now: now) else {
                    break
                }
                upload.finish(bytes, now: now)
                guard bytes > 0 else { continue }
                _ = upload.admit(message(64_000, .serving), to: peer, now: now)
                sent += 64_000
            }
            upload.remove(peer)
        }
        #expect(Double(sent) < 1.05 * Double(perDay))
        #expect(Double(sent) > 0.95 * Double(perDay))
    }

    @Test("out-of-range limits are rejected")
    func limits() {
        #expect(UploadLimit(bytesPerSecond: 0) == nil)
        #expect(UploadLimit(bytesPerSecond: -1) == nil)
        #expect(UploadLimit(bytesPerSecond: .max) == nil)
        #expect(UploadLimit(bytesPerDay: 1_000_000) == nil)
        #expect(UploadLimit(bytesPerDay: .max) == nil)
    }

    @Test func responsesAreNeverDroppedAndDoNotDelayOtherPeers() {
        var backlog = RelayBacklog(maxGossipBytes: 16_000)
        let gossip = message(16_000, .relay)
        var response = message(1 << 20, .relay)
        response.mustArrive = true
        let other = ConnectionID(rawValue: 2)
        #expect((0..<23).allSatisfy { _ in backlog.append(response, to: peer) } && !backlog.hasOverflowed(peer))
        #expect([other, other].map { backlog.append(gossip, to: $0) } == [true, false])
        #expect(backlog.popFirst()?.connection == other && backlog.peers == [peer])
        #expect(backlog.append(response, to: peer) == true && backlog.hasOverflowed(peer))
    }
}

extension Upload {
    fileprivate mutating func finish(_ bytes: Int, of peer: UInt64 = 1, after time: Duration = .zero, now: Instant) {
        let connection = ConnectionID(rawValue: peer)
        finishResponse(
            PendingResponse(connection: connection, reservedBytes: bytes, startedAt: now + (.zero - time)), now: now)
    }
}

extension ServingQueue {
    fileprivate mutating func popFirst() -> Entry? { next.flatMap { popFirst(of: $0.job.connection) } }
}

extension Upload.Release: Equatable {
    static func == (left: Self, right: Self) -> Bool {
        switch (left, right) {
        case (.send(let a, let b), .send(let c, let d)): a == c && b.frameBytes == d.frameBytes
        case (.serve(let a, let b), .serve(let c, let d)): a.job.connection == c.job.connection && b == d
        default: false
        }
    }
}
