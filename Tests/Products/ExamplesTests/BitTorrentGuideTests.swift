import Foundation
import StarlingBitTorrent
import StarlingTestIO
import Testing

@Suite("The code in docs/guides/bittorrent.md", .timeLimit(.minutes(1)))
struct BitTorrentGuideTests {
    @Test func downloadsAndStores() async throws {
        let root = TemporaryDirectory()
        try root.write("file", "content".utf8)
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
        #expect(try root.read("out/file") == Array("content".utf8))
    }
}
