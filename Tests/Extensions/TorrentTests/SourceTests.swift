import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import Testing

@testable import StarlingTorrent

extension Bench {
    fileprivate var datagrams: [[UInt8]] {
        effects.compactMap { if case .sendDatagram(let bytes, _) = $0 { bytes } else { nil } }
    }

    fileprivate func mirror(_ request: FetchRequest) -> [UInt8]? {
        guard request.url.contains("good"), let range = request.range else { return nil }
        return sample.files["data/file"].map { Array($0[Int(range.lowerBound)..<Int(range.upperBound)]) }
    }

    /// Returns the events of the announces to the good tracker.
    @discardableResult
    fileprivate func track(listing peer: Endpoint, minInterval: Int? = nil) -> [String] {
        let body = Bencode([
            "interval": Bencode(1800), "min interval": minInterval.map { Bencode($0) }, "peers": .bytes(peer.compact),
        ])
        return respond { $0.url.contains("good") ? body.encoded + [10] : nil }.map {
            String($0.url.split(separator: "event=").dropFirst().joined())
        }
    }
}

@Suite("Trackers and mirrors")
struct SourceTests {
    private let peer = Endpoint(ip: Bench.ip(5), port: 6881)
    private let dead = (0..<100).map { "http://dead\($0).example/" }

    @Test func aMirrorGetsLongRangesDespiteSilentSources() throws {
        let sample = try Sample(bytes: 8 << 20, pieceLength: 65_536)
        let bench = Bench(sample, sample.request(mirrors: dead + ["http://good.example/"], trackers: dead))
        #expect(bench.respond(bench.mirror).count <= 8 && bench.isComplete && bench.bufferedBytes == 0)
        #expect(bench.effects.count { if case .cancelFetch = $0 { true } else { false } } == dead.count)
    }

    @Test(arguments: [true, false]) func othersTakeOverFromMirrorsThatHang(isPeer: Bool) throws {
        let sample = try Sample(bytes: 2 << 20, pieceLength: 64 << 20)
        let bench = Bench(sample, sample.request(mirrors: dead.prefix(3) + ["http://good.example/"]))
        bench.respond { $0.range?.count == 1 ? [0] : nil }
        bench.wait(seconds: 2)
        if isPeer { bench.serve() } else { bench.respond(bench.mirror) }
        #expect(bench.isComplete && bench.bufferedBytes == 0)
    }

    @Test func announcesOverUDP() throws {
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample, sample.request(trackers: ["udp://slow.example:1", "udp://t.example:6969/a?k"]))
        let tracker = Endpoint(ip: Bench.ip(9), port: 6969)
        bench.handle(.resolved(host: "t.example", [tracker.ip]))
        #expect(bench.effects.last == .bind(port: 0))
        bench.handle(.bound(port: 1234))
        bench.wait(seconds: 5)
        let connect = try #require(bench.datagrams.first)
        #expect(bench.datagrams == [connect, connect] && Hex.encode(connect.dropLast(4)) == "000004172710198000000000")
        let id = Hex.encode(connect.suffix(4))
        let connected = try #require([UInt8](hex: "00000000\(id)0102030405060708"))
        let listing = try #require([UInt8](hex: "00000001\(id)000007080000000000000001"))
        for count in 0..<16 { bench.handle(.datagram(Array(connected.prefix(count)), from: tracker)) }
        bench.handle(.datagram(connected, from: peer))
        #expect(bench.datagrams.count == 2)
        bench.handle(.datagram(connected, from: tracker))
        let announce = try #require(bench.datagrams.dropFirst(2).first)
        #expect(Hex.encode(announce[..<36]) == "010203040506070800000001\(id)\(sample.metainfo.infoHash)")
        #expect(Hex.encode(announce[56..<88]) == "0000000000000000000000000000006400000000000000000000000200000000")
        #expect(Hex.encode(announce[92...]) == "ffffffff1ae102042f613f6b")
        for count in 0..<20 { bench.handle(.datagram(Array(listing.prefix(count)), from: tracker)) }
        let local = Endpoint(ip: .loopback, port: 6881)
        bench.handle(.datagram(listing + local.compact + peer.compact, from: tracker))
        #expect(bench.dials == [peer])
    }

    @Test(arguments: [["10.0.0.9"], ["35.0.0.1"], ["10.0.0.9", "35.0.0.1"], []])
    func aTrackersAddressDecidesWhetherItIsLocal(addresses: [String]) throws {
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample, sample.request(trackers: ["http://user:word@good:8000/announce"]))
        bench.track(listing: try #require(Endpoint("10.0.0.5:6881")))
        bench.handle(.resolved(host: "good", addresses.compactMap { IPAddress($0) }))
        #expect(bench.dials.count == (addresses == ["10.0.0.9"] ? 1 : 0))
    }

    @Test func aStalledDownloadKeepsDialingAndAnnouncesEarly() throws {
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample, sample.request(trackers: ["http://good.example/"]))
        bench.track(listing: peer, minInterval: 400)
        bench.wait(seconds: 399)
        #expect(bench.dials.count > 6 && bench.track(listing: peer).isEmpty)
        bench.wait(seconds: 2)
        #expect(bench.track(listing: peer) == [""])
    }

    @Test(arguments: [true, false]) func aShutdownWaitsBrieflyForLiveTrackers(responds: Bool) throws {
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample, sample.request(trackers: dead + ["http://good.example/"]))
        #expect(bench.track(listing: peer) == ["started"])
        bench.serve()
        bench.client.handle(command: .removeAll, &bench.context)
        bench.wait(seconds: 1)
        #expect(!bench.events.contains(.removedAll))
        if responds { #expect(bench.track(listing: peer) == ["completed", "stopped"]) } else { bench.wait(seconds: 2) }
        #expect(bench.events.last == .removedAll)
    }

    @Test func aDownloadSearchesForPeersAtOnce() throws {
        let sample = try Sample(bytes: 100)
        #expect(Bench(sample, sample.request(magnet: true)).events.contains(.needsPeers(sample.metainfo.infoHash)))
    }

    @Test func aUTPAttemptPromptsOneAnnounce() throws {
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample, sample.request(trackers: ["http://good.example/"]), files: MemoryFiles(sample.files))
        bench.wait(seconds: 1)
        bench.track(listing: Endpoint(ip: Bench.ip(6), port: 6881))
        bench.handle(.datagram(try #require([UInt8](hex: "4100abcd11111111000000000010000000070000")), from: peer))
        bench.wait(seconds: 29)
        #expect(bench.track(listing: peer).isEmpty && !bench.dials.contains(peer))
        bench.wait(seconds: 2)
        #expect(bench.track(listing: peer) == [""] && bench.dials.contains(peer))
        bench.wait(seconds: 600)
        #expect(bench.track(listing: peer).isEmpty && bench.datagrams.isEmpty)
    }
}
