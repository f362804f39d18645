import Foundation
import StarlingBitTorrent
import Testing

@Suite("The code in docs/guides/bittorrent.md", .timeLimit(.minutes(1)))
struct BitTorrentGuideTests {
    @Test func downloadsAndStores() async throws {
        let root = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        try FileManager.default.createDirectory(at: root, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: root) }
        try Data("content".utf8).write(to: root.appending(path: "file"))
        let torrent = try Metainfo(contentsOf: root.path + "/file")
        let other = try await TorrentNode.start()
        try await other.seed(torrent, from: root.path)
        let seed = Endpoint(ip: .loopback, port: other.dhtPort ?? 0)
        let (link, directory) = (MagnetLink(infoHash: torrent.infoHash).description, root.path + "/out")

        let node = try await TorrentNode.start(TorrentSettings(bootstrap: [seed]))
        try await node.download(MagnetLink(link), to: directory)
        let (key, _) = try await node.put(Array("Hello World!".utf8))
        await node.stop()

        #expect(try await other.get(key) == Array("Hello World!".utf8))
        await other.stop()
        #expect(try Data(contentsOf: root.appending(path: "out/file")) == Data("content".utf8))
    }
}
