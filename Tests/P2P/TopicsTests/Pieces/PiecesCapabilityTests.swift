import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingTopics

@Suite("st.piece/1")
struct PiecesCapabilityTests {
    @Test func aPieceIsForwardedBeforeThePayloadIsComplete() throws {
        var host = try PiecesHost()
        let (manifest, pieces, bytes) = try host.payload()
        try host.receive(.manifest(manifest), from: 0)
        #expect(host.receivers(of: .manifest) == [1, 2])
        try host.receive(pieces[2], from: 0)
        #expect(host.receivers(of: .piece) == [2] && host.events.count == 1)
        try host.run(for: .milliseconds(3))
        #expect(host.sent == [.init(peer: 1, message: .have(manifest.id, [2]))])
        for piece in pieces + pieces { try host.receive(piece, from: 1) }
        guard case .completed(let payload, let peer)? = host.events.last else { throw WireError.ruleBroken }
        #expect(payload == bytes && peer == host.peers[1] && host.events.count == 2 && host.count("completed") == 1)
    }

    @Test func aForgedPieceIsAnOffenceAndIsNeitherStoredNorForwarded() throws {
        var host = try PiecesHost()
        let (manifest, pieces, bytes) = try host.payload()
        try host.receive(.manifest(manifest), from: 0)
        try host.receive(.piece(manifest.id, index: 0, hops: 0, bytes[manifest.layout.range(of: 1)]), from: 0)
        try host.receive(.piece(manifest.id, index: 63, hops: 0, [1]), from: 0)
        try host.receive(.want(manifest.id, PieceSet(first: 64)), from: 1)
        #expect(host.offences == [.invalidResponse] && host.receivers(of: .piece).isEmpty)
        for piece in pieces { try host.receive(piece, from: 1) }
        guard case .completed(let payload, _)? = host.events.last else { throw WireError.ruleBroken }
        #expect(payload == bytes)
    }

    @Test(arguments: [(5, 0), (0, 61), (0, -61)] as [(Int, Int64)])
    func anUntrustedOrOutdatedManifestIsIgnoredWithoutPenalty(signer: Int, age: Int64) throws {
        var host = try PiecesHost()
        let (manifest, pieces, _) = try host.payload(signer: signer, age: age)
        for message in [.manifest(manifest)] + pieces { try host.receive(message, from: 0) }
        #expect(host.sent.isEmpty && host.events.isEmpty && host.offences.isEmpty && host.count("refused") == 1)
    }

    @Test func anIncompleteTransferExpiresAndCannotBeReplayed() throws {
        var host = try PiecesHost()
        let manifest = try host.payload().manifest
        try host.receive(.manifest(manifest), from: 0)
        try host.run(for: .seconds(31))
        guard case .failed? = host.events.last else { throw WireError.ruleBroken }
        host.sent = []
        try host.receive(.manifest(manifest), from: 1)
        #expect(host.sent.isEmpty && host.events.count == 2 && host.count("failed") == 1)
    }

    @Test func piecesOfAStalledOrDisconnectedPeerAreRequestedFromTheNext() throws {
        var host = try PiecesHost()
        let manifest = try host.payload(bytes: 20_000).manifest
        try host.receive(.manifest(manifest), from: 0)
        for peer in 0..<3 { try host.receive(.have(manifest.id, PieceSet(first: 2)), from: peer) }
        try host.run(for: .milliseconds(400))
        #expect(host.receivers(of: .want) == [0])
        try host.run(for: .milliseconds(10))
        #expect(host.receivers(of: .want) == [1])
        try host.take(.left(host.peers[1].connection, index: 0))
        #expect(host.sent == [.init(peer: 2, message: .want(manifest.id, PieceSet(first: 2)))])
        #expect(host.offences.isEmpty)
    }

    @Test func eachPieceIsServedToAPeerOnce() throws {
        var host = try PiecesHost()
        let (manifest, pieces, _) = try host.payload()
        for message in [.manifest(manifest)] + pieces { try host.receive(message, from: 0) }
        host.sent = []
        for _ in 0..<3 { try host.receive(.want(manifest.id, PieceSet(first: 64)), from: 1) }
        #expect(host.receivers(of: .piece) == [1, 1, 1])
    }

    @Test(arguments: [false, true])
    func nothingIsPushedToAnUpstreamPeerOrBeyondTheUploadLimit(isLimited: Bool) throws {
        var host = try PiecesHost()
        let (manifest, pieces, _) = try host.payload()
        if isLimited { host.node.availableUploadBytes = 1_000 }
        try host.receive(.manifest(manifest), from: isLimited ? 0 : 2)
        try host.receive(pieces[0], from: 0)
        #expect(host.receivers(of: .piece).isEmpty)
        try host.run(for: .milliseconds(3))
        #expect(host.receivers(of: .have) == [1, 2])
    }

    @Test func aPublisherHasARateAndAShareOfTheMemory() throws {
        var host = try PiecesHost()
        let older = try host.payload(signer: 1).manifest
        try host.receive(.manifest(older), from: 0)
        for seed in UInt64(1)...65 {
            try host.receive(.manifest(try host.payload(bytes: 1, seed: seed).manifest), from: 0)
        }
        #expect(host.count("refused") == 1 && host.count("failed") == 0)
        try host.run(for: .seconds(1))
        try host.receive(.manifest(try host.payload(bytes: 1, seed: 66).manifest), from: 0)
        #expect(host.count("failed") == 1 && host.offences.isEmpty)
        // The older payload of the other publisher is still being fetched.
        host.sent = []
        try host.receive(.have(older.id, [0]), from: 0)
        #expect(host.receivers(of: .want) == [0])
    }

    @Test func theStoreIsBoundedAcrossPublishers() throws {
        let host = try PiecesHost()
        let manifest = try host.payload(bytes: PieceLayout.maxPayloadBytes).manifest
        var store = PieceStore()
        for index in 0..<20 {
            let isInserted = store.insert(manifest, by: host.keys[index / 4].publicKey.address, now: .start)
            #expect(isInserted)
            while store.evict(now: .start) != nil {}
        }
        #expect(store.entries.count == 16 && Set(store.entries.map(\.publisher)).count == 5)
    }

    @Test func pingsAndSubscriptionsAreLimited() throws {
        var host = try PiecesHost()
        for nonce in UInt64(0)...8 { try host.receive(.ping(nonce), from: 0) }
        #expect(host.receivers(of: .pong).count == 8 && host.offences == [.spam])
        for index in 0..<PieceChannel.maxCount {
            try host.receive(.subscribe(PieceChannel(topic: Topic("\(index)")), stripes: []), from: 1)
        }
        #expect(host.offences == [.spam, .protocolBreach])
    }

    @Test func everyLatencyClassCarriesEachPieceOnce() {
        let roundTrips: [Duration] = [4, 6, 9, 140, 143, 300, 330, 331].map { .milliseconds($0) }
        let classes = PieceStripes.classes(roundTrips: roundTrips)
        #expect(classes == [0..<3, 3..<5, 5..<6, 6..<8])
        let stripes = PieceStripes.assign(roundTrips: roundTrips)
        for peers in classes {
            #expect(stripes[peers].flatMap { Array($0) }.sorted() == Array(0..<64))
        }
        #expect(PieceStripes.classes(roundTrips: (0..<30).map { .milliseconds(30 * $0) }).count == 6)
    }

    @Test(arguments: [(1, 1), (16_384, 1), (16_385, 2), (1 << 20, 64), (2_000_000, 64), (4 << 20, 64)])
    func layoutsCoverThePayload(bytes: Int, count: Int) throws {
        let layout = try #require(PieceLayout(payloadBytes: bytes))
        #expect(layout.count == count && layout.range(of: count - 1).upperBound == bytes)
        #expect(PieceLayout(payloadBytes: 0) == nil && PieceLayout(payloadBytes: 4 << 20 + 1) == nil)
    }
}
