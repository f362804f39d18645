import Foundation
import StarlingBitTorrent
import StarlingRuntime
import StarlingTestIO
import Testing

@Suite("The BitTorrent library on loopback", .timeLimit(.minutes(1)))
struct TorrentNodeTests {
    private let temporary = TemporaryDirectory()
    private var folder: URL { URL(filePath: temporary.path) }
    private let content = Data((0..<700_000).map { UInt8(truncatingIfNeeded: $0 &* 2_654_435_761 >> 11) })

    private static func settings(port: UInt16 = 0, bootstrap: [Endpoint] = []) -> TorrentSettings {
        var settings = TorrentSettings(port: port, bootstrap: bootstrap)
        settings.bindHost = "127.0.0.1"
        return settings
    }

    /// The second node bootstraps from the first, which has the torrent's files.
    private func withNodes(_ body: (TorrentNode, TorrentNode, Metainfo) async throws -> Void) async throws {
        try FileManager.default.createDirectory(
            at: folder.appending(path: "set/sub"), withIntermediateDirectories: true)
        try content.write(to: folder.appending(path: "set/sub/file"))
        let first = try await TorrentNode.start(Self.settings())
        let second = try await TorrentNode.start(
            Self.settings(bootstrap: [Endpoint(ip: .loopback, port: first.dhtPort ?? 0)]))
        var failure: (any Error)?
        do { try await body(first, second, Metainfo(contentsOf: folder.path + "/set/")) } catch { failure = error }
        for node in [first, second] { await node.stop() }
        if let failure { throw failure }
    }

    @Test func aMagnetLinkIsDownloadedThroughTheDHT() async throws {
        try await withNodes { first, second, torrent in
            try await first.seed(torrent, from: folder.path)
            var last: TorrentStatus?
            let received = try await second.download(MagnetLink(infoHash: torrent.infoHash), to: folder.path + "/out") {
                last = $0
            }
            #expect(received.files.map(\.path) == ["set/sub/file"] && last?.verifiedBytes == 700_000)
            #expect(try Data(contentsOf: folder.appending(path: "out/set/sub/file")) == content)
        }
    }

    @Test func aSeedWithDamagedFilesIsRefused() async throws {
        try await withNodes { first, _, torrent in
            try content.dropLast().write(to: folder.appending(path: "set/sub/file"))
            let error = await #expect(throws: TorrentError.self) { try await first.seed(torrent, from: folder.path) }
            #expect(error?.description.hasPrefix("only 524288 of 700000 bytes") == true)
            #expect(first.status(of: torrent.infoHash) == nil)
        }
    }

    @Test func aLongerFileIsNeitherVerifiedNorTruncated() async throws {
        try await withNodes { first, _, torrent in
            try (content + [1]).write(to: folder.appending(path: "set/sub/file"))
            let error = await #expect(throws: TorrentError.self) { try await first.download(torrent, to: folder.path) }
            #expect(error?.description.contains("is longer than the torrent's file of 700000 bytes") == true)
        }
    }

    @Test func aSymbolicLinkInTheTargetIsNotFollowed() async throws {
        try await withNodes { first, second, torrent in
            let (link, victim) = (folder.appending(path: "out/set/sub/file"), folder.appending(path: "victim"))
            try FileManager.default.createDirectory(
                at: link.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data([1]).write(to: victim)
            try FileManager.default.createSymbolicLink(at: link, withDestinationURL: victim)
            try await first.seed(torrent, from: folder.path)
            let error = await #expect(throws: TorrentError.self) {
                try await second.download(torrent, to: folder.path + "/out")
            }
            #expect(error?.description.contains("it is a symbolic link") == true)
            #expect(error?.description.contains("database") == false)
            #expect(try Data(contentsOf: victim) == Data([1]))
        }
    }

    @Test(arguments: ["set", "set/sub"]) func aLinkedDirectoryIsNotFollowed(path: String) async throws {
        try await withNodes { first, second, torrent in
            let (link, outside) = (folder.appending(path: "out/" + path), folder.appending(path: "outside"))
            for directory in [link.deletingLastPathComponent(), outside] {
                try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
            }
            try FileManager.default.createSymbolicLink(at: link, withDestinationURL: outside)
            try await first.seed(torrent, from: folder.path)
            let error = await #expect(throws: TorrentError.self) {
                try await second.download(torrent, to: folder.path + "/out", options: DownloadOptions(overwrites: true))
            }
            #expect(error?.description.contains("out/\(path)\": it is a symbolic link") == true)
            // A link may also appear after that check. The combining mark joins its slash into one character.
            #expect(throws: (any Error).self) {
                try DiskFiles().write([1], to: path + "/\u{301}file", below: folder.path + "/out/", at: 0)
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: outside.path).isEmpty)
            // The user may choose a target that is a link.
            try await second.download(torrent, to: link.path)
            #expect(try FileManager.default.contentsOfDirectory(atPath: outside.path) == ["set"])
        }
    }

    @Test func skippedLinksAreNamed() async throws {
        try await withNodes { _, _, torrent in
            try FileManager.default.createSymbolicLink(atPath: folder.path + "/set/link", withDestinationPath: "sub")
            var warnings: [String] = []
            let again = try Metainfo(
                contentsOf: folder.path + "/set", onProgress: { _ in }, onSkip: { warnings.append($0) })
            #expect(again == torrent && warnings.count == 1 && warnings.joined().contains("set/link is left out"))
        }
    }

    @Test(arguments: [true, false]) func aWaitingDownloadEndsWithItsTaskOrItsNode(cancels: Bool) async throws {
        try await withNodes { _, second, torrent in
            let (statuses, feed) = AsyncStream.makeStream(of: TorrentStatus.self)
            let download = Task { try await second.download(torrent, to: folder.path + "/out") { feed.yield($0) } }
            _ = await statuses.first { _ in true }
            if cancels { download.cancel() } else { await second.stop() }
            await #expect(throws: TorrentError.cancelled) { try await download.value }
        }
    }

    @Test func valuesAndProvidersAreFound() async throws {
        try await withNodes { first, second, _ in
            let (key, nodes) = try await second.put(Array("Hello World!".utf8))
            #expect(key.hex == "e5f96f6f38320f0f33959cb4d3d656452117aadb" && nodes == 2)
            #expect(try await first.get(key) == Array("Hello World!".utf8))
            let signer = try #require(DHTSigningKey(seed: [UInt8](repeating: 1, count: 32)))
            try await second.put(signer.sign([1], sequence: 2))
            await #expect(throws: DHTError.conflict(sequence: 2)) { try await first.put(signer.sign([2], sequence: 1)) }
            #expect(try await first.get(publicKey: signer.publicKey)?.value == [1])
            try await second.provide(key, port: 4000)
            #expect(try await first.findProviders(key) == [Endpoint(ip: .loopback, port: 4000)])
            await second.withdraw(key)
            await second.stop()
            await #expect(throws: DHTError.notRunning) { try await second.get(key) }
        }
    }

    @Test func aPortInUseIsReported() async throws {
        try await withNodes { first, _, _ in
            let error = await #expect(throws: TorrentError.self) {
                try await TorrentNode.start(Self.settings(port: first.port))
            }
            #expect(error?.description.hasPrefix("TCP port \(first.port) on 127.0.0.1 is in use") == true)
        }
    }
}
