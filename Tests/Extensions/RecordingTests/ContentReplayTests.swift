import Foundation
import StarlingBitTorrent
import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingRuntime
import Testing

@testable import StarlingRecording

@Suite("Replaying BitTorrent and its DHT", .timeLimit(.minutes(1)))
struct ContentReplayTests {
    @Test func aDownloadReplaysWithoutItsFiles() async throws {
        let desk = Desk()
        try Data((0..<600_000).map { UInt8(truncatingIfNeeded: $0 / 251) }).write(
            to: URL(filePath: desk.folder + "/file"))
        let torrent = try Metainfo(contentsOf: desk.folder + "/file")
        // The recorded node has the first piece already.
        try DiskFiles().write(
            DiskFiles().read(desk.folder + "/file", at: 0, count: 300_000)[...], to: desk.folder + "/out/file", at: 0)
        var settings = TorrentSettings()
        settings.bindHost = "127.0.0.1"
        let seed = try await TorrentNode.start(settings)
        try await seed.seed(torrent, from: desk.folder)

        settings.bootstrap = [Endpoint(ip: .loopback, port: seed.dhtPort ?? 0)]
        let recorder = desk.recorder()
        let service = Desk.service(CapabilityConfiguration(Adder()), recorder)
        let node = try await TorrentNode(in: service, settings)
        try await service.start()
        try await node.waitUntilListening()
        try await node.download(MagnetLink(infoHash: torrent.infoHash), to: desk.folder + "/out")
        try await node.put(#require(DHTSigningKey(seed: Desk.key.bytes)).sign([1], salt: [2], sequence: 3))
        await node.stop()
        await seed.stop()
        recorder.finish()

        try FileManager.default.removeItem(atPath: desk.folder + "/out")
        let outcome = try desk.replay()
        #expect(outcome.ending == .stopped && outcome.unfinished.isEmpty)
        #expect(outcome.events.contains { "\($0)".contains("TorrentEvent.completed") })
        #expect(!FileManager.default.fileExists(atPath: desk.folder + "/out"))
    }
}
