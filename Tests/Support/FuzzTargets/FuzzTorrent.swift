import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingTorrent

/// Bencoding: what parses has a canonical encoding of the same length and value.
package func fuzzBencode(_ bytes: [UInt8]) throws(BrokenProperty) {
    guard let value = try? BencodeReader.parse(bytes[...]) else { return }
    try require(value.encoded.count == bytes.count, "a value has encodings of two lengths")
    try require((try? BencodeReader.parse(value.encoded[...])) == value, "a value changes when it is encoded")
}

/// Torrent files and magnet links: what parses has safe paths, and survives encoding.
package func fuzzMetainfo(_ bytes: [UInt8]) throws(BrokenProperty) {
    if let link = try? MagnetLink(String(decoding: bytes, as: UTF8.self)) {
        try require((try? MagnetLink(link.description))?.infoHash == link.infoHash, "a link changes when it is printed")
    }
    guard let metainfo = try? Metainfo(bytes) else { return }
    try require((try? Metainfo(metainfo.encoded)) == metainfo, "a torrent changes when it is encoded")
    let paths = metainfo.files.filter { !$0.isPadding }.map { Array($0.path.utf8) }
    try require(Set(paths).count == paths.count, "two files have one path")
    for path in paths {
        let parts = path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        try require(
            !path.contains(0) && parts.allSatisfy { ![[], [0x2e], [0x2e, 0x2e]].contains($0) }, "an unsafe path")
    }
}

/// A whole BitTorrent client, whose four peers send anything.
package func fuzzPeerWire(_ bytes: [UInt8]) throws(BrokenProperty) {
    var input = FuzzInput(bytes)
    guard let metainfo = FuzzedTorrent.metainfo else { throw BrokenProperty("the fixed torrent is invalid") }
    var torrent = FuzzedTorrent(metainfo, mode: input.choice(3))
    try torrent.handle(.deadlineReached)
    while !input.isAtEnd { try torrent.step(&input) }
    try torrent.finish()
}

private struct FuzzedTorrent {
    static let content = Seeds.noise(50_000, 1)
    static let pieceLength = 20_000
    static let metainfo = try? Metainfo.create(
        name: "f", content: .file(length: UInt64(content.count)), in: "", pieceLength: pieceLength,
        files: MemoryFiles(["f": content]))

    private let metainfo: Metainfo
    private let files: MemoryFiles
    private var client = TorrentClient()
    private var context: SocketContext<TorrentEvent>
    private var streams: [StreamID?] = [nil, nil, nil, nil]
    private var streamCount: UInt64 = 0
    private var closed: Set<StreamID> = []
    private var jobs: [Job] = []

    /// The modes are a download, a download by magnet link, and a seed.
    init(_ metainfo: Metainfo, mode: Int) {
        (self.metainfo, files) = (metainfo, MemoryFiles(mode == 2 ? ["f": Self.content] : [:]))
        context = SocketContext(now: Instant(unixSeconds: 1000), random: NodeRandom(seed: 1), files: files)
        client.handle(.started, &context)
        let request = TorrentRequest(
            infoHash: metainfo.infoHash, metainfo: mode == 1 ? nil : metainfo.encoded, directory: "")
        client.handle(command: .add(request), &context)
    }

    mutating func step(_ input: inout FuzzInput) throws(BrokenProperty) {
        let (kind, slot) = (input.choice(10), input.choice(4))
        switch kind {
        case 0:
            streamCount += 1
            streams[slot] = .accepted(streamCount)
            try handle(
                .accepted(.accepted(streamCount), from: Endpoint(ip: .v4(0x2200_0001 + UInt32(slot)), port: 40_000)))
            let prefix = [19] + Array("BitTorrent protocol".utf8) + [0, 0, 0, 0, 0, 0x10, 0, 0]
            try send(prefix + metainfo.infoHash.bytes + Array(repeating: input.byte(), count: 20), slot)
        case 1: try send(input.block(), slot)
        case 2: try send(Self.frame(input.block()), slot)
        case 3, 4:
            // A request or a block that the client may expect.
            let (piece, offset) = (input.choice(3), input.choice(2) * 16_384)
            let data = Self.content.dropFirst(piece * Self.pieceLength).prefix(Self.pieceLength).dropFirst(offset)
                .prefix(16_384)
            let rest = kind == 3 ? Self.number(data.count) : input.bool() ? data.reversed() : Array(data)
            try send(Self.frame([kind == 3 ? 6 : 7] + Self.number(piece) + Self.number(offset) + rest), slot)
        case 5:
            let info = metainfo.encoded.dropFirst(7).dropLast()
            try send(
                Self.frame(
                    [20, 1] + Array("d8:msg_typei1e5:piecei0ee".utf8) + (input.bool() ? info.reversed() : Array(info))),
                slot)
        case 6:
            if let stream = streams[slot] { try handle(input.bool() ? .closed(stream) : .sent(stream, bytes: 1 << 16)) }
        case 7: try handle(.uploadGranted(bytes: 1 + Int(input.uint16())))
        case 8: if !jobs.isEmpty { try complete(jobs.remove(at: slot % jobs.count)) }
        default:
            context = SocketContext(now: context.now + .seconds(input.choice(64)), random: context.random, files: files)
            try handle(.deadlineReached)
        }
    }

    mutating func handle(_ input: SocketInput) throws(BrokenProperty) {
        client.handle(input, &context)
        let output = context
        context = SocketContext(now: output.now, random: output.random, files: files)
        jobs += output.jobs
        for effect in output.effects {
            switch effect {
            case .close(let stream): try require(closed.insert(stream).inserted, "a stream is closed twice")
            case .send(let stream, _): try require(!closed.contains(stream), "bytes for a closed stream")
            case .dial(_, let peer): try require(!peer.ip.isLAN, "a public peer has caused a dial to \(peer)")
            case .fetch, .resolve: throw BrokenProperty("a request that the operator hasn't allowed")
            default: break
            }
        }
        for case .failed(_, let reason) in output.events {
            throw BrokenProperty("a peer has failed the torrent: \(reason)")
        }
        for case .completed in output.events {
            try require(files["f"] == Self.content, "completed with the wrong content")
        }
        try require(client.deadline ?? .distantFuture > context.now, "a deadline in the past")
    }

    mutating func finish() throws(BrokenProperty) {
        while !jobs.isEmpty { try complete(jobs.removeFirst()) }
        let stored = files["f"] ?? []
        for start in stride(from: 0, to: stored.count, by: Self.pieceLength) {
            let piece = stored.dropFirst(start).prefix(Self.pieceLength)
            try require(
                piece == Self.content[piece.indices] || !piece.contains { $0 != 0 }, "unverified bytes were written")
        }
        // Without peers, nothing may stay reserved for long.
        for number in 0...streamCount { try handle(.closed(.accepted(number))) }
        context = SocketContext(now: context.now + .seconds(61), random: context.random, files: files)
        try handle(.deadlineReached)
        while !jobs.isEmpty { try complete(jobs.removeFirst()) }
        try require(
            client.namedMetrics.first { $0.name == "torrent_buffered_bytes" }?.value == 0, "memory stays reserved")
    }

    private mutating func complete(_ job: Job) throws(BrokenProperty) {
        job.work()
        try handle(.jobCompleted(ticket: job.ticket))
    }

    private mutating func send(_ bytes: [UInt8], _ slot: Int) throws(BrokenProperty) {
        if let stream = streams[slot] { try handle(.received(stream, bytes)) }
    }

    private static func number(_ value: Int) -> [UInt8] {
        (0..<4).map { UInt8(truncatingIfNeeded: value >> (24 - 8 * $0)) }
    }

    private static func frame(_ body: [UInt8]) -> [UInt8] { number(body.count) + body }
}

extension Seeds {
    @Sendable static func bencode() -> [[UInt8]] {
        ["i-42e", "4:text", "li0eli9223372036854775807eee", "d1:bd1:x0:e1:alee"].map { Array($0.utf8) }
    }

    @Sendable static func metainfo() -> [[UInt8]] {
        let rest = "4:name1:n12:piece lengthi16e6:pieces20:aaaaaaaaaaaaaaaaaaaae"
        return [
            "d8:announce8:http://t4:infod6:lengthi5e\(rest)8:url-listl8:http://mee",
            "d4:infod5:filesld6:lengthi5e4:pathl1:a2:.beed4:attr1:p6:lengthi3eed6:lengthi0e4:pathl1:ceee\(rest)e",
            "magnet:?xt=urn:btih:\(Hash20())&dn=a%20b&x.pe=34.0.0.1:6881&ws=http://m&tr=http://t",
        ].map { Array($0.utf8) }
    }

    @Sendable static func peerWire() -> [[UInt8]] {
        let size = (FuzzedTorrent.metainfo?.encoded.count ?? 8) - 8
        let messages: [[UInt8]] = [
            [20, 0] + Array("d1:md11:ut_metadatai3e6:ut_pexi4ee13:metadata_sizei\(size)e1:pi7000e4:reqqi9ee".utf8),
            [20, 1] + Array("d8:msg_typei0e5:piecei0ee".utf8), [20, 2] + Array("d5:added6:#abcdee".utf8), [5, 0xc0],
            [2], [1],
        ]
        return (0..<3).map { mode in
            FuzzOutput.program { output in
                output.put(UInt8(mode), 8, 0)
                for slot: UInt8 in 0..<2 {
                    output.put(0, slot, slot)
                    for message in messages {
                        output.put(2, slot)
                        output.put(block: message)
                    }
                }
                output.put(5, 0, 0, 8, 0, 8, 0, 3, 0, 0, 0, 7, 0, 0xff, 0xff, 8, 0)
                output.put(4, 0, 0, 0, 0, 4, 1, 0, 1, 1, 8, 0, 9, 0, 11, 4, 0, 0, 0, 0, 4, 0, 0, 1, 0, 8, 0, 6, 1, 1)
                output.put(2, 0)
                output.put(block: [4, 0, 0, 0, 2])
                output.put(4, 0, 1, 0, 0, 4, 0, 1, 1, 0, 4, 0, 2, 0, 0, 8, 0, 8, 0, 8, 0)
            }
        }
    }
}
