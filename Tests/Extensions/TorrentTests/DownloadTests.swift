import StarlingBencode
import StarlingDevP2P
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

@testable import StarlingTorrent

/// A file "data/z" of zeros that takes no memory.
private struct ZeroFiles: FileAccess {
    var length: UInt64 = 0
    var isFull = false
    let others = MemoryFiles()

    func read(_ path: String, at offset: UInt64, count: Int) -> [UInt8] {
        path == "data/z"
            ? Array(repeating: 0, count: length > 0 ? count : 0) : others.read(path, at: offset, count: count)
    }

    func write(_ bytes: ArraySlice<UInt8>, to path: String, below root: String, at offset: UInt64) throws(StorageError)
    {
        if isFull, path == "file" { throw .diskFull(reason: "no space") }
        if path != "z" { others.write(bytes, to: path, below: root, at: offset) }
    }

    func status(of path: String, below root: String) -> FileStatus { FileStatus(length: length, revision: 0) }
    func list(_ directory: String) -> [String] { others.list(directory) }
    func sync(_ path: String) {}
    func remove(_ path: String, below root: String) { others.remove(path, below: root) }
}

extension TorrentNetwork.Member {
    func metric(_ name: String) -> Double? {
        node.core.snapshot(now: Instant(nanoseconds: 0)).metrics.first { $0.name == name }?.value
    }
}

@Suite("Downloads in the simulator")
struct DownloadTests {
    private static func mirror(of files: [String: [UInt8]], _ request: FetchRequest) -> Result<[UInt8], FetchFailure> {
        let path =
            "data/" + PercentEncoding.decode(request.url.split(separator: "/").dropFirst(2).joined(separator: "/"))
        guard let file = files[path], let range = request.range, !request.url.contains(" ") else {
            return .failure(FetchFailure(status: 404, "HTTP status 404"))
        }
        return .success(Array(file[Int(range.lowerBound)..<Int(range.upperBound)]))
    }

    @Test func emptyAndPaddingFilesFromAPeerAndFromAMirror() throws {
        let (first, second) = ([UInt8](repeating: 1, count: 10_000), [UInt8](repeating: 2, count: 5))
        let hashes = [first + Array(repeating: 0, count: 6384), second].flatMap { Hash20(sha1Of: $0[...]).bytes }
        let entries = [
            fileEntry(["a b"], 10_000), fileEntry([".pad", "6384"], 6384, padding: true), fileEntry(["d", "empty"], 0),
            fileEntry(["d", "c"], 5),
        ]
        let files = ["data/set/a b": first, "data/set/d/c": second, "data/set/d/empty": []]
        let sample = Sample(metainfo: try Metainfo(torrentFile(entries, hashes: hashes)), files: files)
        let network = TorrentNetwork()
        network.simulation.web = { Self.mirror(of: files, $0) }
        let fromPeer = try network.add(sample.request(peers: [network.seed(sample).endpoint], magnet: true))
        let fromMirror = try network.add(sample.request(mirrors: ["http://m.example"]))
        #expect(network.run(until: [fromPeer, fromMirror], seconds: 5))
        #expect(
            [fromPeer, fromMirror].allSatisfy { sample.isStored(in: $0.files) && $0.files["data/set/.pad/6384"] == nil }
        )
        #expect(fromPeer.events.contains(.metadataReceived(sample.metainfo)))
    }

    @Test func metadataArrivesDespiteLiarsAndStallers() throws {
        // The long names make three blocks of metadata.
        let names = (0..<150).map { String(repeating: "n", count: 250) + "\($0)" }
        let sample = try Sample(Dictionary(uniqueKeysWithValues: names.map { ($0, 1) }))
        let network = TorrentNetwork()
        let bad = try [.metadataLiar, .metadataStaller, .metadataStaller].map { try network.seed(sample, kind: $0) }
        let honest = try network.seed(sample)
        let member = try network.add(sample.request(peers: bad.map(\.endpoint), magnet: true))
        network.run(seconds: 8)
        #expect(
            member.banned == [bad[0].endpoint.ip] && member.status.stallReasons == ["no peer has sent the metadata"])
        network.send(.addPeers(sample.metainfo.infoHash, [honest.endpoint]), to: member)
        network.run(seconds: 3)
        #expect(member.events.contains(.metadataReceived(sample.metainfo)))
    }

    @Test func resumesWithoutFetchingVerifiedPieces() throws {
        let sample = try Sample(["a": 700_000, "b/c": 300_001])
        let network = TorrentNetwork()
        let request = sample.request(peers: [try network.seed(sample, upload: 100_000).endpoint])
        let member = try network.add(request)
        network.run(seconds: 5)
        let verified = member.status.verifiedBytes
        try #require(verified > 300_000 && !member.isComplete)
        network.simulation.crash(member.node)
        network.run(seconds: 1)
        try network.simulation.restart(member.node)
        network.send(request, to: member)
        #expect(network.run(until: [member], seconds: 20) && sample.isStored(in: member.files))
        #expect(member.status.downloadedBytes <= sample.metainfo.totalLength - verified)
    }

    @Test func saysWhatItWaitsForAndOutlastsAnOutage() throws {
        let sample = try Sample(bytes: 10 * 32_768)
        var damaged = sample.files
        for piece in [3, 4, 5, 9] { damaged["data/file"]?[piece * 32_768] ^= 1 }
        let network = TorrentNetwork()
        let (partial, late) = (try network.add(nil, files: damaged), try network.add(nil, files: sample.files))
        let member = try network.add(sample.request(peers: [partial.endpoint, late.endpoint]))
        network.run(seconds: 60)
        #expect(member.status.stallReasons == ["no peers are connected (known addresses: 2)"])
        #expect(member.events.count { $0 == .needsPeers(sample.metainfo.infoHash) } == 4)
        network.send(sample.request(mode: .overwrite), to: partial)
        network.run(seconds: 80)
        #expect(
            member.status.stallReasons == ["no peer has pieces 3-5, 9"] && member.status.verifiedBytes == 6 * 32_768)
        network.run(seconds: 3600)
        network.send(sample.request(), to: late)
        #expect(network.run(until: [member], seconds: 70))
    }

    @Test func continuesWhenMirrorsRefuseOrLie() throws {
        let sample = try Sample(["a": 200_000, "b": 200_000])
        let network = TorrentNetwork()
        var (served, count) = (sample.files.filter { $0.key == "data/set/a" }, 0)
        network.simulation.web = { request in
            count += 1
            if request.url.contains("busy") { return .failure(FetchFailure(status: 503, "HTTP status 503")) }
            return Self.mirror(
                of: request.url.contains("bad") ? sample.files.mapValues { $0.reversed() } : served, request)
        }
        let member = try network.add(sample.request(mirrors: ["busy", "bad", "half"].map { "http://\($0).example/" }))
        network.run(seconds: 50)
        let reasons = member.status.stallReasons.joined(separator: "\n")
        #expect(member.status.verifiedBytes == 6 * 32_768 && count < 40)
        #expect(
            ["status 503", "doesn't match its hash", "\"set/b\": HTTP status 404"].allSatisfy { reasons.contains($0) })
        served = sample.files
        #expect(network.run(until: [member], seconds: 70) && sample.isStored(in: member.files))
    }

    @Test(arguments: [403, 410, 416]) func aMirrorsMissingFileDoesNotBlockItsOthers(status: Int) throws {
        let sample = try Sample(["a": 32_768, "b": 32_768])
        let network = TorrentNetwork()
        network.simulation.web = {
            $0.url.hasSuffix("/b") ? Self.mirror(of: sample.files, $0) : .failure(FetchFailure(status: status, "no"))
        }
        let member = try network.add(sample.request(mirrors: ["http://m.example/"]))
        network.run(seconds: 50)
        #expect(member.status.verifiedBytes == 32_768)
    }

    @Test func aMirrorWithoutTheFilesIsNotFlooded() throws {
        let sample = try Sample(Dictionary(uniqueKeysWithValues: (0..<200).map { ("\($0)", 16) }), pieceLength: 16)
        let network = TorrentNetwork()
        var count = 0
        network.simulation.web = {
            count += 1
            return Self.mirror(of: [:], $0)
        }
        _ = try network.add(sample.request(mirrors: ["http://m.example/"]))
        network.run(seconds: 400)
        #expect(count == 400)
    }

    @Test func contactsOnlyTheTrackersOfTheCommand() throws {
        let plain = try Sample(bytes: 100_000)
        var metainfo = plain.metainfo
        (metainfo.mirrors, metainfo.trackers) = (["http://named.example/"], ["http://named.example/announce"])
        let (sample, network) = (Sample(metainfo: metainfo, files: plain.files), TorrentNetwork())
        let peers = try network.seed(sample).endpoint.compact + Endpoint(ip: .loopback, port: 6881).compact
        var (urls, dialed): ([String], [IPAddress]) = ([], [])
        network.simulation.web = {
            urls.append($0.url)
            return .success(
                Bencode(
                    urls.count == 1
                        ? ["failure reason": Bencode("busy")] : ["interval": Bencode(1800), "peers": .bytes(peers)]
                ).encoded)
        }
        network.simulation.observer = { _, effect, _ in
            if case .socket(.dial(_, let peer)) = effect {
                dialed.append(peer.ip)
            }
        }
        let member = try network.add(sample.request(trackers: ["http://allowed.example/announce?key=1"]))
        network.run(seconds: 8)
        #expect(member.status.stallReasons.last == "tracker \"http://allowed.example/announce?key=1\": \"busy\"")
        #expect(network.run(until: [member], seconds: 10) && dialed == [network.members[0].endpoint.ip])
        network.run(seconds: 1)
        network.send(.remove(metainfo.infoHash), to: member)
        #expect(urls.map { $0.split(separator: "=").last } == ["started", "started", "completed", "stopped"])
        #expect(
            urls.allSatisfy {
                $0.hasPrefix("http://allowed.example/announce?key=1&info_hash=") && $0.contains("&port=6881&")
            })
    }

    @Test func manyTorrentsShareThePortAndThenIdle() throws {
        let samples = try (0..<(isLong ? 3000 : 150)).map { try Sample(bytes: 1000, name: "f\($0)") }
        let network = TorrentNetwork()
        let origin = try network.add(nil, files: samples.reduce(into: [:]) { $0.merge($1.files) { old, _ in old } })
        let member = try network.add(nil)
        for sample in samples { network.send(sample.request(), to: origin) }
        for sample in samples { network.send(sample.request(peers: [origin.endpoint]), to: member) }
        var peak = 0.0
        while member.completions.count < samples.count, network.seconds < Double(samples.count) / 10 {
            network.run(seconds: 0.1)
            peak = max(peak, try #require(member.metric("torrent_connections")))
        }
        if isLong { print("\(samples.count) torrents in \(network.seconds) s") }
        #expect(samples.allSatisfy { $0.isStored(in: member.files) } && peak == 8)
        network.run(seconds: 30)
        var events = 0
        network.simulation.inputObserver = { _, _, _ in events += 1 }
        network.run(seconds: 100)
        #expect(events < 50 && member.metric("torrent_connections") == 0)
    }

    /// The round trip of 200 ms needs a deep pipeline, and the staller's pieces occupy memory.
    @Test(arguments: isLong ? [100, 1000] : [24])
    func memoryIsBoundedOnALongFatLink(megabytes: Int) throws {
        let zeros = ZeroFiles(length: UInt64(megabytes) << 20)
        let metainfo = try Metainfo.create(
            name: "z", content: .file(length: UInt64(megabytes) << 20), in: "data", pieceLength: 1 << 20, files: zeros)
        let sample = Sample(metainfo: metainfo, files: [:])
        let network = TorrentNetwork(
            links: LinkModel(minimumDelay: .milliseconds(99), maximumDelay: .milliseconds(100)))
        let seeds = try [.honest, .staller].map { try network.add(sample.request(), kind: $0, access: zeros) }
        var options = TorrentOptions()
        options.maxBufferedBytes = isLong ? options.maxBufferedBytes : 8 << 20
        let member = try network.add(
            sample.request(peers: seeds.map(\.endpoint)), options: options, access: ZeroFiles())
        var peak = 0.0
        while !member.isComplete, network.seconds < 3 + Double(megabytes) / 5 {
            network.run(seconds: 0.05)
            peak = max(peak, try #require(member.metric("torrent_buffered_bytes")))
        }
        if isLong { print("\(megabytes) MiB in \(network.seconds) s, with at most \(peak) bytes buffered") }
        #expect(
            member.isComplete && peak <= Double(options.maxBufferedBytes / 2)
                && member.metric("torrent_buffered_bytes") == 0)
    }

    @Test func failuresHaveReasonsAndFreeEverything() throws {
        let (sample, network) = (try Sample(bytes: 500_000), TorrentNetwork())
        let member = try network.add(
            sample.request(peers: [network.seed(sample).endpoint]), access: ZeroFiles(isFull: true))
        network.run(seconds: 5)
        network.send(sample.request(trackers: ["wss://t.example:1"]), to: member)
        network.send(
            .add(TorrentRequest(infoHash: Hash20(), metainfo: sample.metainfo.encoded, directory: "data")), to: member)
        network.run(seconds: 1)
        let reasons = member.events.compactMap { if case .failed(_, let reason) = $0 { reason } else { nil } }
        let expected = [
            "can't write \"data/file\": the disk is full", "\"wss://t.example:1\" isn't an HTTP",
            "the torrent has the info hash",
        ]
        #expect(reasons.count == 3 && zip(reasons, expected).allSatisfy { $0.hasPrefix($1) })
        #expect(["torrents", "connections", "buffered_bytes"].allSatisfy { member.metric("torrent_" + $0) == 0 })
    }
}
