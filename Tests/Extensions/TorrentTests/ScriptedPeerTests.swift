import StarlingBencode
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingTorrent

@Suite("One client and scripted peers")
struct ScriptedPeerTests {
    @Test func anEncryptedHandshakeIsClosedWithoutABan() throws {
        let bench = Bench(try Sample(bytes: 100), isSeed: true)
        let (encrypted, silent) = (bench.accept(from: Bench.ip(9)), bench.accept())
        bench.handle(.received(encrypted, [0x8f]))
        #expect(bench.isClosed(encrypted) && !bench.isClosed(silent))
        #expect(bench.read(bench.join(from: Bench.ip(9))).contains(.bitfield([0x80])))
        bench.wait(seconds: 10)
        #expect(bench.isClosed(silent))
    }

    @Test func rarestFirstWithBitfieldsInMidConnection() throws {
        let bench = Bench(try Sample(bytes: 8 * 16_384, pieceLength: 16_384))
        let common = bench.join(.have(0), .bitfield([0b1111_1011]))
        _ = bench.join(.bitfield([0b1011_1011]))
        #expect(bench.requests(bench.join(.bitfield([0xff]), .unchoke)).prefix(2).map(\.piece) == [5, 1])
        #expect(!bench.isClosed(common))
        #expect(bench.isClosed(bench.join(.have(8))) && bench.isClosed(bench.join(.bitfield([0, 0x80]))))
    }

    @Test func aSlowDiskPausesRequestsInsteadOfFillingMemory() throws {
        let bench = Bench(try Sample(bytes: 16 << 20, pieceLength: 1 << 20))
        let seed = bench.join(.bitfield([0xff, 0xff]), .unchoke)
        func answerAll() {
            while case let ranges = bench.requests(seed), !ranges.isEmpty {
                bench.send(ranges.map { bench.block($0) }, on: seed)
            }
        }
        bench.heldJobs = []
        answerAll()
        // Four pieces wait for the disk, and the pipeline of 250 blocks spans at most five more.
        #expect((4 << 20...9 << 20).contains(bench.bufferedBytes))
        bench.complete(bench.heldJobs.take() ?? [])
        answerAll()
        #expect(bench.events.contains(.completed(bench.sample.metainfo.infoHash)))
    }

    @Test func begunPiecesComeFirst() throws {
        let bench = Bench(try Sample(bytes: 8 << 18, pieceLength: 1 << 18))
        let (first, second) = (bench.join(.bitfield([0xff]), .unchoke), bench.join(.bitfield([0xff])))
        let range = try #require(bench.requests(first).first)
        bench.send([bench.block(range), .choke], on: first)
        bench.send([.unchoke], on: second)
        #expect(bench.requests(second).first == BlockRange(piece: range.piece, offset: 16_384, length: 16_384))
    }

    @Test func sparesTheSeedOnlyWhileOtherPeersDeliver() throws {
        let bench = Bench(try Sample(bytes: 8 * 16_384, pieceLength: 16_384))
        let (seed, other) = (bench.join(.bitfield([0xff])), bench.join(.bitfield([0xfe]), .unchoke))
        bench.send(bench.requests(other).prefix(4).map { bench.block($0) } + [.choke], on: other)
        bench.wait(seconds: 1)
        bench.send([.unchoke], on: seed)
        #expect(bench.requests(seed).map(\.piece) == [7])
        bench.wait(seconds: 1)
        #expect(bench.requests(seed).count == 3)
    }

    @Test func theEndgameDuplicatesAndCancels() throws {
        let bench = Bench(try Sample(bytes: 32_768))
        let (slow, fast) = (bench.join(.have(0), .unchoke), bench.join(.have(0), .unchoke))
        let ranges = bench.requests(fast)
        #expect(ranges.count == 2 && Set(bench.requests(slow)) == Set(ranges))
        bench.send(ranges.prefix(1).map { bench.block($0) }, on: fast)
        #expect(bench.read(slow) == ranges.prefix(1).map { .cancel($0) })
    }

    @Test func requestsTimeOutAndMoveToAnotherPeer() throws {
        let bench = Bench(try Sample(bytes: 16_384))
        let silent = [bench.join(.have(0), .unchoke), bench.join(.have(0), .unchoke)]
        let third = bench.join(.have(0), .unchoke)
        bench.wait(seconds: 19)
        #expect(bench.requests(third).isEmpty)
        bench.wait(seconds: 1)
        let range = try #require(bench.requests(third).first)
        #expect(silent.allSatisfy { bench.read($0).last == .cancel(range) } && bench.banned.isEmpty)
    }

    @Test func aMixedPieceBlamesNobodyAndIsFetchedFromOnePeer() throws {
        let bench = Bench(try Sample(bytes: 32_768))
        let (liar, honest) = (bench.join(.have(0), .unchoke), bench.join(.have(0), .unchoke))
        let ranges = bench.requests(liar)
        bench.send([bench.block(ranges[0], isCorrupt: true)], on: liar)
        _ = bench.read(honest)
        bench.send([bench.block(ranges[1])], on: honest)
        #expect(bench.banned.isEmpty && (bench.context.files as? MemoryFiles)?["data/file"] == nil)
        #expect(bench.requests(liar) == ranges && bench.requests(honest).isEmpty)
        // The liar's half carries over to the next peer once, but not after a second failure.
        bench.send([bench.block(ranges[0], isCorrupt: true), .choke, .unchoke], on: liar)
        #expect(bench.requests(honest) == [ranges[1]] && bench.requests(liar).isEmpty)
        bench.send([bench.block(ranges[1])], on: honest)
        #expect(bench.banned.isEmpty && bench.requests(liar) == ranges)
        bench.send([bench.block(ranges[0], isCorrupt: true), .choke, .unchoke], on: liar)
        #expect(bench.requests(honest) == ranges && bench.requests(liar).isEmpty)
        bench.send([.choke], on: honest)
        bench.send(ranges.map { bench.block($0, isCorrupt: true) }, on: liar)
        #expect(
            bench.banned == [Bench.ip(1)] && bench.isClosed(liar) && bench.isClosed(bench.accept(from: Bench.ip(1))))
        bench.send([.unchoke] + ranges.map { bench.block($0) }, on: honest)
        #expect(bench.events.last == .completed(bench.sample.metainfo.infoHash))
    }

    @Test(arguments: [true, false]) func aFreeRiderGetsOnlyUnusedSlots(hasWantedPiece: Bool) throws {
        let bench = Bench(try Sample(bytes: 256 << 10, pieceLength: 128 << 10))
        let source = bench.join(.have(0), .unchoke)
        let ranges = bench.requests(source)
        bench.send(ranges.map { bench.block($0) }, on: source)
        let requests = ranges.map { PeerWireMessage.request($0) }
        let taker = bench.join(hasWantedPiece ? .have(1) : .keepAlive, .interested)
        for _ in 0..<2 {
            bench.send(requests, on: taker)
            bench.wait(seconds: 11)
            #expect(bench.read(taker).contains(bench.block(ranges[7])))
            bench.handle(.sent(taker, bytes: 128 << 10))
        }
        bench.grantsUploads = false
        bench.send(requests, on: taker)
        for _ in 0..<3 { _ = bench.join(.interested, requests[0]) }
        let newcomer = bench.join(.interested)
        #expect(!bench.read(newcomer).contains(.unchoke))
        bench.wait(seconds: 1)
        // A peer that has nothing to give isn't a free rider.
        #expect(bench.read(taker).contains(.choke) == hasWantedPiece)
        #expect(bench.read(newcomer).contains(.unchoke) == hasWantedPiece)
    }

    @Test func aFirstUploadIsAnsweredDespiteFasterPeers() throws {
        let bench = Bench(try Sample(bytes: 5 * 32_768))
        let request = PeerWireMessage.request(BlockRange(piece: 0, offset: 0, length: 16_384))
        let faster = (0..<4).map { bench.join(.have($0), .unchoke, .interested) }
        for peer in faster { bench.send(bench.requests(peer).map { bench.block($0) }, on: peer) }
        for peer in faster { bench.send([request], on: peer) }
        bench.grantsUploads = false
        for peer in faster { bench.send([request], on: peer) }
        let slower = bench.join(.have(4), .unchoke, .interested)
        bench.send(bench.requests(slower).prefix(1).map { bench.block($0) }, on: slower)
        bench.wait(seconds: 1)
        #expect(bench.read(slower).contains(.unchoke))
    }

    @Test func uploadsWaitForGrantsAndForTheSocket() throws {
        let bench = Bench(try Sample(bytes: 1 << 20, pieceLength: 1 << 20), isSeed: true)
        let peer = bench.join(.interested)
        #expect(bench.read(peer).last == .unchoke)
        let ranges = (0..<64).map { BlockRange(piece: 0, offset: $0 * 16_384, length: 16_384) }
        bench.grantsUploads = false
        bench.send(ranges.map { .request($0) } + [.cancel(ranges[0])], on: peer)
        bench.handle(.uploadGranted(bytes: 16_000))
        #expect(bench.read(peer).isEmpty)
        bench.grantsUploads = true
        bench.handle(.uploadGranted(bytes: 397))
        let first = bench.read(peer)
        #expect(first.contains(bench.block(ranges[1])) && (16...48).contains(first.count))
        for _ in 0..<8 { bench.handle(.sent(peer, bytes: 1 << 20)) }
        #expect(first.count + bench.read(peer).count == 63)
        bench.send([.request(BlockRange(piece: 0, offset: 1 << 20 - 1, length: 0xffff_ffff))], on: peer)
        #expect(bench.isClosed(peer))
    }

    @Test func peerExchangeNeverLeadsToLocalAddresses() throws {
        let named = ["127.0.0.1:6881", "10.0.0.1:6881", "169.254.169.254:8080", "35.0.0.1:25", "35.0.0.1:6881"]
            .compactMap { Endpoint($0) }
        let flood = (0..<500).map { Endpoint(ip: Bench.ip(100 + $0), port: 6881) }
        let message = PeerWireMessage.extended(
            id: 2, Bencode(["added": .bytes((named + flood).flatMap(\.compact))]).encoded[...])
        let sample = try Sample(bytes: 100)
        let bench = Bench(sample)
        _ = bench.join(message, message)
        #expect(bench.dials.count == TorrentOptions().maxPendingDials)
        bench.wait(seconds: 100)
        #expect(Set(bench.dials) == Set(named.suffix(1) + flood.prefix(45)))

        let info = sample.metainfo.info.dropLast() + Array("7:privatei1ee".utf8)
        let closed = Bench(Sample(metainfo: try Metainfo(info: Array(info)), files: [:]))
        _ = closed.join(message)
        closed.wait(seconds: 10)
        #expect(closed.dials.isEmpty && !closed.events.contains(.needsPeers(closed.sample.metainfo.infoHash)))
    }

    @Test func dialsExchangedAddressesInRandomOrder() throws {
        let bench = Bench(try Sample(bytes: 100))
        let named = (100..<150).map { Endpoint(ip: Bench.ip($0), port: 6881) }
        let message = Bencode(["added": .bytes(named.flatMap(\.compact))])
        _ = bench.join(.extended(id: TorrentPeer.Extension.peerExchange.rawValue, message.encoded[...]))
        #expect(bench.dials.count == 16 && bench.dials.contains(where: named.suffix(20).contains))
    }

    @Test func limitsConnectionsPerAddress() throws {
        let bench = Bench(try Sample(bytes: 100))
        #expect((0..<20).map { _ in bench.join(from: Bench.ip(1)) }.count(where: bench.isClosed) == 4)
        #expect((0..<20).map { _ in bench.join(from: .loopback) }.count(where: bench.isClosed) == 0)
        #expect((0..<20).map { _ in bench.join() }.count(where: bench.isClosed) == 6)
    }

    @Test(arguments: [0x00, 0xff] as [UInt8]) func theLowerIDKeepsItsDial(byte: UInt8) throws {
        let bench = Bench(try Sample(bytes: 100), peers: [Endpoint(ip: Bench.ip(7), port: 6881)])
        let handshake = bench.handshake(id: try #require(Hash20(repeatElement(byte, count: 20))))
        let (dialed, accepted, impostor) = (StreamID.dialed(1), bench.accept(from: Bench.ip(7)), bench.accept())
        bench.handle(.connected(dialed))
        for stream in [dialed, impostor, accepted] { bench.send([handshake], on: stream) }
        #expect([dialed, accepted, impostor].map(bench.isClosed) == [byte == 0, byte != 0, false])
    }

    @Test func forgetsItsOwnAddress() throws {
        let bench = Bench(try Sample(bytes: 100), peers: [Endpoint(ip: Bench.ip(7), port: 6881)])
        let (dialed, accepted) = (StreamID.dialed(1), bench.accept(from: Bench.ip(7)))
        bench.handle(.connected(dialed))
        bench.send(bench.read(dialed), on: accepted)
        bench.send(bench.read(accepted), on: dialed)
        bench.wait(seconds: 100)
        #expect(bench.isClosed(dialed) && bench.isClosed(accepted) && bench.dials.count == 1)
    }
}
