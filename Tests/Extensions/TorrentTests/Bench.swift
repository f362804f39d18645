import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO

@testable import StarlingTorrent

/// One client whose peers the test plays. Jobs and upload grants complete at once.
final class Bench {
    let sample: Sample
    var client = TorrentClient()
    var context: SocketContext<TorrentEvent>
    var effects: [SocketEffect] = []
    var events: [TorrentEvent] = []
    var grantsUploads = true
    /// Nil while jobs complete at once.
    var heldJobs: [Job]?
    private var readers: [StreamID: PeerWireReader] = [:]
    private var count: UInt64 = 0
    private lazy var content: [UInt8] = sample.metainfo.files.reduce([]) {
        $0 + (sample.files["data/" + $1.path] ?? [])
    }

    convenience init(_ sample: Sample, isSeed: Bool = false, peers: [Endpoint] = []) {
        self.init(sample, sample.request(peers: peers), files: MemoryFiles(isSeed ? sample.files : [:]))
    }

    init(_ sample: Sample, _ command: TorrentCommand, files: any FileAccess = MemoryFiles()) {
        self.sample = sample
        context = SocketContext(now: Instant(unixSeconds: 1000), random: NodeRandom(seed: 1), files: files)
        handle(.started)
        client.handle(command: command, &context)
        handle(.listening(port: 6881))
    }

    var bufferedBytes: Int { Int(client.namedMetrics.first { $0.name == "torrent_buffered_bytes" }?.value ?? -1) }
    var isComplete: Bool { events.contains(.completed(sample.metainfo.infoHash)) }
    var failure: String { events.compactMap { if case .failed(_, let reason) = $0 { reason } else { nil } }.joined() }
    var dials: [Endpoint] { effects.compactMap { if case .dial(_, let endpoint) = $0 { endpoint } else { nil } } }
    var banned: [IPAddress] { events.compactMap { if case .peerBanned(_, let peer, _) = $0 { peer.ip } else { nil } } }

    func handle(_ input: SocketInput) {
        client.handle(input, &context)
        let output = context
        context = SocketContext(now: output.now, random: output.random, files: output.files)
        effects += output.effects
        events += output.events
        for case .send(let stream, let bytes) in output.effects {
            readers[stream, default: PeerWireReader()].append(bytes)
        }
        for case .requestUpload(let bytes) in output.effects where grantsUploads {
            handle(.uploadGranted(bytes: bytes))
        }
        if heldJobs == nil { complete(output.jobs) } else { heldJobs? += output.jobs }
    }

    func complete(_ jobs: [Job]) {
        for job in jobs {
            job.work()
            handle(.jobCompleted(ticket: job.ticket))
        }
    }

    func wait(seconds: Int) {
        for _ in 0..<seconds {
            context = SocketContext(now: context.now + .seconds(1), random: context.random, files: context.files)
            handle(.deadlineReached)
        }
    }

    func accept(from ip: IPAddress? = nil) -> StreamID {
        count += 1
        handle(.accepted(.accepted(count), from: Endpoint(ip: ip ?? Self.ip(count), port: 40_000)))
        return .accepted(count)
    }

    static func ip(_ number: UInt64) -> IPAddress { .v4(0x2200_0001 + UInt32(number) << 16) }

    func handshake(id: Hash20) -> PeerWireMessage {
        .handshake(infoHash: sample.metainfo.infoHash, peerID: id, hasExtensions: true)
    }

    func join(from ip: IPAddress? = nil, _ messages: PeerWireMessage...) -> StreamID {
        let stream = accept(from: ip)
        send([handshake(id: Hash20(sha1Of: [UInt8(count)]))] + messages, on: stream)
        return stream
    }

    func send(_ messages: [PeerWireMessage], on stream: StreamID) {
        handle(.received(stream, messages.flatMap(\.encoded)))
    }

    /// The client's messages since the last call.
    func read(_ stream: StreamID) -> [PeerWireMessage] {
        var messages: [PeerWireMessage] = []
        while let message = try? readers[stream]?.next() { messages.append(message) }
        return messages
    }

    func requests(_ stream: StreamID) -> [BlockRange] {
        read(stream).compactMap { if case .request(let range) = $0 { range } else { nil } }
    }

    func block(_ range: BlockRange, isCorrupt: Bool = false) -> PeerWireMessage {
        let start = range.piece * sample.metainfo.pieceLength + range.offset
        let bytes = content[start..<start + range.length]
        return .block(piece: range.piece, offset: range.offset, isCorrupt ? bytes.reversed()[...] : bytes)
    }

    /// Joins a seed that sends up to `limit` blocks and then chokes. Returns the number of blocks that it has sent.
    @discardableResult
    func serve(limit: Int = .max) -> Int {
        let pieces = sample.metainfo.pieceCount
        let seed = join(.bitfield(Bitfield(0..<pieces).wire(pieceCount: pieces)[...]), .unchoke)
        var sent = 0
        while case let ranges = requests(seed).prefix(limit - sent), !ranges.isEmpty {
            send(ranges.map { block($0) }, on: seed)
            sent += ranges.count
        }
        send([.choke], on: seed)
        return sent
    }

    /// Responds to the HTTP requests for which `server` has a body, until there are no more. Returns these requests.
    @discardableResult
    func respond(_ server: (FetchRequest) -> [UInt8]?) -> [FetchRequest] {
        var answered: [FetchRequest] = []
        var index = 0
        while index < effects.count {
            guard case .fetch(let ticket, let request) = effects[index], let body = server(request) else {
                index += 1
                continue
            }
            effects.remove(at: index)
            answered.append(request)
            handle(.fetched(ticket: ticket, .success(body)))
        }
        return answered
    }

    func isClosed(_ stream: StreamID) -> Bool { effects.contains(.close(stream)) }
}
