import DequeModule
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

/// Performs the announces of all torrents. Each tracker has its own queue, so a dead one delays no other.
struct Announcer: Sendable {
    typealias Context = SocketContext<TorrentEvent>

    private enum Stage: Sendable {
        case queued
        case fetching
        /// The tracker's host name is being resolved: before a UDP announce, or after an HTTP response (`body`) that
        /// lists local peers, which only a local tracker may do.
        case resolving(body: [UInt8]?)
        case udp(UDPAnnounce)
    }

    private struct Request: Sendable {
        let url: SourceURL
        let announce: Announce
        let submitted: Instant
        /// Nil once the torrent is removed.
        var torrent: TorrentKey?
        var stage: Stage = .queued
        /// The `stopped` announce that follows if this one succeeds.
        var successor: Announce?
    }

    private enum Socket {
        case closed
        case binding
        case open
    }

    private static let maxPerTracker: Int = 8
    private static let maxRunning: Int = 512
    /// A `stopped` announce is dropped if its tracker's queue has this many requests.
    private static let maxQueued: Int = 1024
    /// How long a shutdown waits for a tracker that has responded before, and for a tracker's first response.
    private static let stopTimeout: Duration = .seconds(3)
    private static let firstResponseTimeout: Duration = .milliseconds(500)

    /// The finished announces, which the client passes to their torrents.
    var results: Deque<(torrent: TorrentKey, ticket: UInt64, result: AnnounceResult)> = []
    private var socket: Socket
    private var key: UInt32?
    /// Lower tickets belong to mirrors.
    private var lastTicket: UInt64 = 1 << 62
    private var requests: [UInt64: Request] = [:]
    private var queues: [SourceURL: (admitted: Int, waiting: Deque<UInt64>)] = [:]
    /// The requests that their tracker's queue has admitted, and that wait for `maxRunning`.
    private var admitted: Deque<UInt64> = []
    private var runningCount: Int = 0
    private var lookups: [String: [UInt64]] = [:]
    private var transactions: [UInt32: UInt64] = [:]
    private var retransmissions: DeadlineHeap<UInt64> = DeadlineHeap()
    /// The last announces of removed torrents, and until when a shutdown waits for each.
    private var awaited: DeadlineHeap<UInt64> = DeadlineHeap()

    /// - Parameter sharesSocket: whether a DHT binds the UDP socket. Otherwise the first UDP announce does.
    init(sharesSocket: Bool) { socket = sharesSocket ? .binding : .closed }

    var deadline: Instant? { .earliest(retransmissions.next, awaited.next) }

    /// Whether a shutdown should still wait for the last announces of removed torrents.
    var delaysShutdown: Bool { awaited.count > 0 }

    /// Queues an announce, and returns its ticket.
    mutating func submit(_ announce: Announce, to url: SourceURL, for torrent: TorrentKey?, now: Instant) -> UInt64 {
        lastTicket += 1
        requests[lastTicket] = Request(url: url, announce: announce, submitted: now, torrent: torrent)
        queues[url, default: (0, [])].waiting.append(lastTicket)
        admit(url)
        return lastTicket
    }

    /// Sends a removed torrent's `stopped`, after its pending announce.
    ///
    /// - Parameter isRegistered: whether the tracker has accepted an earlier announce.
    mutating func stop(
        _ announce: Announce, at url: SourceURL, after pending: UInt64?, isRegistered: Bool, now: Instant
    ) {
        if let pending, let request = requests[pending] {
            requests[pending]?.torrent = nil
            requests[pending]?.successor = announce
            let end = isRegistered ? now + Self.stopTimeout : request.submitted + Self.firstResponseTimeout
            if queues[url]?.waiting.count ?? 0 >= Self.maxQueued,
                let place = queues[url]?.waiting.firstIndex(of: pending)
            {
                queues[url]?.waiting.remove(at: place)
                requests[pending] = nil
            } else if end > now {
                awaited.set(pending, to: end)
            }
        } else if isRegistered, queues[url]?.waiting.count ?? 0 < Self.maxQueued {
            awaited.set(submit(announce, to: url, for: nil, now: now), to: now + Self.stopTimeout)
        }
    }

    /// Starts the announces that the limits allow.
    mutating func advance(_ context: inout Context) {
        while runningCount < Self.maxRunning, let ticket = admitted.popFirst(), let request = requests[ticket] {
            runningCount += 1
            if request.url.udpPort == nil {
                requests[ticket]?.stage = .fetching
                let url = request.announce.url(at: request.url)
                context.effects.append(.fetch(ticket: ticket, FetchRequest(url: url, maxBytes: 65_536)))
            } else {
                resolve(ticket, body: nil, &context)
            }
        }
    }

    /// Ignores the inputs that don't concern it.
    mutating func handle(_ input: SocketInput, _ context: inout Context) {
        switch input {
        case .bound:
            socket = .open
            for ticket in transactions.values.sorted() { transmit(ticket, &context) }
        case .bindFailed(let reason) where socket == .binding:
            socket = .closed
            for ticket in transactions.values.sorted() { end(ticket, .failure(reason), now: context.now) }
        case .fetched(let ticket, .failure(let error)):
            end(ticket, .failure(String(error.description.prefix(200)).visible), now: context.now)
        case .fetched(let ticket, .success(let body)) where requests[ticket] != nil:
            let result = AnnounceResult(body: body, from: .unspecified)
            if case .peers(let peers, _, _, _) = result, peers.contains(where: \.ip.isLAN) {
                resolve(ticket, body: body, &context)
            } else {
                end(ticket, result, now: context.now)
            }
        case .resolved(let host, let addresses):
            for ticket in lookups.removeValue(forKey: host) ?? [] { resolved(ticket, to: addresses, &context) }
        case .datagram(let bytes, let sender):
            guard let ticket = UDPAnnounce.transaction(of: bytes).flatMap({ transactions[$0] }),
                case .udp(var announce) = requests[ticket]?.stage, let step = announce.receive(bytes, from: sender)
            else { return }
            requests[ticket]?.stage = .udp(announce)
            if case .ended(let result) = step {
                end(ticket, result, now: context.now)
            } else {
                transmit(ticket, &context)
            }
        case .deadlineReached:
            while let ticket = retransmissions.popDue(context.now) { transmit(ticket, &context) }
            while awaited.popDue(context.now) != nil {}
        default: break
        }
    }

    private mutating func admit(_ url: SourceURL) {
        while queues[url]?.admitted ?? 0 < Self.maxPerTracker, let ticket = queues[url]?.waiting.popFirst() {
            queues[url]?.admitted += 1
            admitted.append(ticket)
        }
        if queues[url]?.admitted == 0 { queues[url] = nil }
    }

    private mutating func resolve(_ ticket: UInt64, body: [UInt8]?, _ context: inout Context) {
        guard let url = requests[ticket]?.url else { return }
        requests[ticket]?.stage = .resolving(body: body)
        if let address = url.address { return resolved(ticket, to: [address], &context) }
        if lookups[url.host] == nil { context.effects.append(.resolve(host: url.host)) }
        lookups[url.host, default: []].append(ticket)
    }

    private mutating func resolved(_ ticket: UInt64, to addresses: [IPAddress], _ context: inout Context) {
        guard let request = requests[ticket], case .resolving(let body) = request.stage else { return }
        guard let port = request.url.udpPort else {
            // Any of the addresses may have responded, so the least local one counts.
            let source = addresses.first { !$0.isLAN } ?? addresses.first { !$0.isLoopback } ?? addresses.first
            return end(ticket, AnnounceResult(body: body ?? [], from: source ?? .unspecified), now: context.now)
        }
        guard !addresses.isEmpty else { return end(ticket, .failure("the host name has no address"), now: context.now) }
        let key = self.key ?? UInt32.random(in: 0...UInt32.max, using: &context.random)
        self.key = key
        var transaction = UInt32.random(in: 0...UInt32.max, using: &context.random)
        while transactions[transaction] != nil { transaction &+= 1 }
        transactions[transaction] = ticket
        let fields = request.announce.datagramBody(for: request.url, key: key)
        requests[ticket]?.stage = .udp(
            UDPAnnounce(body: fields, addresses: addresses, port: port, transaction: transaction))
        switch socket {
        case .open: transmit(ticket, &context)
        case .binding: break
        case .closed:
            socket = .binding
            context.effects.append(.bind(port: 0))
        }
    }

    private mutating func transmit(_ ticket: UInt64, _ context: inout Context) {
        guard case .udp(var announce) = requests[ticket]?.stage else { return }
        guard let timeout = announce.transmit(&context.effects) else {
            return end(ticket, .failure("no response"), now: context.now)
        }
        requests[ticket]?.stage = .udp(announce)
        retransmissions.set(ticket, to: context.now + timeout)
    }

    private mutating func end(_ ticket: UInt64, _ result: AnnounceResult, now: Instant) {
        guard let request = requests.removeValue(forKey: ticket) else { return }
        if case .udp(let announce) = request.stage { transactions[announce.transaction] = nil }
        retransmissions.set(ticket, to: nil)
        awaited.set(ticket, to: nil)
        runningCount -= 1
        queues[request.url]?.admitted -= 1
        admit(request.url)
        if let torrent = request.torrent { results.append((torrent, ticket, result)) }
        if case .peers = result, let successor = request.successor {
            stop(successor, at: request.url, after: nil, isRegistered: true, now: now)
        }
    }
}
