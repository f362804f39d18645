import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingSync

/// A state download from servers with latencies and bandwidths, in virtual time. Checks take no time.
struct StateLinks {
    struct Server {
        /// From a request to the first byte of its response.
        var latency: Duration
        var bytesPerSecond = 10e6
        var joinsAfter = Duration.zero
        /// The number of requests that it serves well. It then responds with one item after `trickle`, or never.
        var goodCount = Int.max
        var trickle: Duration?
        var asked = 0
        var busyUntil = Instant(nanoseconds: 0)
    }

    private enum Event {
        case join(Int)
        case response(SnapMessage, Int)
    }

    private(set) var servers: [Server]
    private(set) var receivedBytes = 0
    private(set) var downloader = Standalone(StateDownloader())
    private let source: StateSource
    private let chain = ChainStore(MemoryStore())
    private var now = Instant(nanoseconds: 0)
    private var events: [(at: Instant, event: Event)] = []

    init(_ source: StateSource, _ servers: [Server]) {
        self.source = source
        self.servers = servers
        events = servers.enumerated().map { (now + $1.joinsAfter, .join($0)) }
    }

    private func peer(_ index: Int) -> Peer {
        var peer = Peer.numbered(UInt64(index + 1))
        peer.version = 1
        return peer
    }

    /// Downloads the state, and returns the seconds that it has taken.
    mutating func run(limit: Double = 600) throws -> Double {
        downloader.begin(now: now)
        downloader.follow(source.pivots[0], now: now)
        while try !performActions() {
            let first = events.indices.min { events[$0].at < events[$1].at }
            now = try #require(.earliest(downloader.deadline, first.map { events[$0].at }), "the download is stuck")
            try #require(seconds < limit)
            guard let first, events[first].at <= now else {
                downloader.deadlineReached(now: now)
                continue
            }
            switch events.remove(at: first).event {
            case .join(let index): downloader.peerJoined(peer(index), now: now)
            case .response(let message, let index):
                guard case .response(let kind, let id, let items) = message else { break }
                receivedBytes += items.count
                downloader.received(kind, requestID: id, items, from: peer(index), now: now)
            }
        }
        return seconds
    }

    private var seconds: Double { Double(now.nanoseconds) / 1e9 }

    /// Returns whether the state is complete.
    private mutating func performActions() throws -> Bool {
        while case let actions = downloader.takeActions(), !actions.isEmpty {
            for action in actions {
                switch action {
                case .send(.request(let id, let request), let peer):
                    try serve(request, id: id, by: Int(peer.connection.rawValue) - 1)
                case .run(let task): downloader.taskCompleted(task.run(on: chain), now: now)
                case .report(let offence, _): #expect(offence == .requestTimeout)
                case .finished(let block):
                    #expect(block == source.pivots[0].block)
                    return true
                default: break
                }
            }
        }
        return false
    }

    private mutating func serve(_ request: SnapRequest, id: UInt64, by index: Int) throws {
        servers[index].asked += 1
        let server = servers[index]
        let isGood = server.asked <= server.goodCount
        guard let latency = isGood ? server.latency : server.trickle else { return }
        let bytes = isGood ? Int(request.bytes) : 1
        let response = try StateServer(source.chain).response(to: request, id: id, maxBytes: bytes)
        guard case .response(_, _, let items) = response else { return }
        let end = max(server.busyUntil, now + latency) + .seconds(Double(items.count) / server.bytesPerSecond)
        servers[index].busyUntil = end
        events.append((end, .response(response, index)))
    }
}
