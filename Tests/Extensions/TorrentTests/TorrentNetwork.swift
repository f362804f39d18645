import StarlingBencode
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingVirtualNetwork
import Testing

@testable import StarlingTorrent

/// Random files below the directory "data", and their torrent.
struct Sample {
    let metainfo: Metainfo
    let files: [String: [UInt8]]

    init(_ lengths: [String: Int], name: String = "set", pieceLength: Int = 32_768, seed: UInt64 = 1) throws {
        var random = NodeRandom(seed: seed)
        var files: [String: [UInt8]] = [:]
        for (path, length) in lengths.sorted(by: { $0.key < $1.key }) {
            let noise = random.bytes(min(length, 65_521))
            var bytes: [UInt8] = []
            while bytes.count < length { bytes += noise.prefix(length - bytes.count) }
            files[path.isEmpty ? "data/\(name)" : "data/\(name)/\(path)"] = bytes
        }
        let content: Metainfo.Content =
            lengths[""].map { .file(length: UInt64($0)) } ?? .directory(lengths.mapValues(UInt64.init))
        self.files = files
        metainfo = try Metainfo.create(
            name: name, content: content, in: "data", pieceLength: pieceLength, files: MemoryFiles(files))
    }

    init(bytes: Int, name: String = "file", pieceLength: Int = 32_768, seed: UInt64 = 1) throws {
        try self.init(["": bytes], name: name, pieceLength: pieceLength, seed: seed)
    }

    init(metainfo: Metainfo, files: [String: [UInt8]]) { (self.metainfo, self.files) = (metainfo, files) }

    func request(
        peers: [Endpoint] = [], magnet: Bool = false, mirrors: [String] = [], trackers: [String] = [],
        selection: [String] = [], mode: TorrentRequest.Mode = .download
    )
        -> TorrentCommand
    {
        .add(
            TorrentRequest(
                infoHash: metainfo.infoHash, metainfo: magnet ? nil : metainfo.encoded, directory: "data", peers: peers,
                mirrors: mirrors, trackers: trackers, selection: selection, mode: mode))
    }

    func isStored(in stored: MemoryFiles) -> Bool { files.allSatisfy { stored[$0.key] == $0.value } }
}

/// A real client whose outgoing bytes are changed or dropped.
struct Adversary: SocketProtocol {
    enum Kind { case honest, liar, freeRider, staller, metadataLiar, metadataStaller }

    let kind: Kind
    var client: TorrentClient

    var deadline: Instant? { client.deadline }
    var namedMetrics: [NamedMetric] { client.namedMetrics }

    mutating func handle(_ input: SocketInput, _ context: inout SocketContext<TorrentEvent>) {
        client.handle(input, &context)
        if kind != .honest { context.effects = context.effects.compactMap(tamper) }
    }

    mutating func handle(command: TorrentCommand, _ context: inout SocketContext<TorrentEvent>) {
        client.handle(command: command, &context)
    }

    private func tamper(_ effect: SocketEffect) -> SocketEffect? {
        guard case .send(let stream, var bytes) = effect, bytes.count > 4 else { return effect }
        let isMetadata = bytes[4] == 20 && bytes.dropFirst(6).starts(with: "d8:msg_typei1e".utf8)
        switch kind {
        case .freeRider where bytes[4] == 1, .staller where bytes[4] == 7: return nil
        case .metadataStaller where isMetadata: return nil
        case .liar where bytes[4] == 7, .metadataLiar where isMetadata:
            bytes[bytes.count - 1] ^= 1
            return .send(stream, bytes)
        default: return effect
        }
    }
}

/// Simulated nodes with public addresses, each with a torrent client.
final class TorrentNetwork {
    final class Member {
        let node: SimulatedNode
        let files: MemoryFiles
        let kind: Adversary.Kind
        var events: [TorrentEvent] = []
        var status = TorrentStatus()
        /// Seconds since the start of the simulation.
        var completions: [Double] = []

        init(node: SimulatedNode, files: MemoryFiles, kind: Adversary.Kind) {
            (self.node, self.files, self.kind) = (node, files, kind)
        }

        var endpoint: Endpoint { Endpoint(ip: node.endpoint.ip, port: 6881) }
        var isComplete: Bool { !completions.isEmpty }
        var banned: [IPAddress] {
            events.compactMap { if case .peerBanned(_, let peer, _) = $0 { peer.ip } else { nil } }
        }
    }

    let simulation: Simulation
    private(set) var members: [Member] = []
    private let start: Instant

    init(seed: UInt64 = 1, links: LinkModel = LinkModel()) {
        simulation = Simulation(seed: seed, crypto: .plain, links: links)
        start = simulation.now
        simulation.eventObserver = { [unowned self] node, event in
            guard case .capability(.sockets, let event as TorrentEvent) = event, node.index < members.count else {
                return
            }
            let member = members[node.index]
            if case .status(_, let status) = event { member.status = status } else { member.events.append(event) }
            if case .completed = event { member.completions.append(seconds) }
        }
    }

    var seconds: Double { (simulation.now - start).inSeconds }

    @discardableResult
    func add(
        _ command: TorrentCommand?, files: [String: [UInt8]] = [:], kind: Adversary.Kind = .honest,
        upload: Int64? = nil,
        options: TorrentOptions = TorrentOptions(), access: (any FileAccess)? = nil
    ) throws -> Member {
        let number = members.count + 1
        var random = NodeRandom(seed: UInt64(number))
        var configuration = NodeConfiguration(
            key: PrivateKey.generate(using: &random), clientID: "test",
            advertisedIP: .v4(0x2200_0001 + UInt32(number) << 16),
            udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        configuration.uploadLimits = upload.flatMap { UploadLimit(bytesPerSecond: $0) }.map { [$0] } ?? []
        let stored = MemoryFiles(files)
        let host = SocketHostConfiguration(
            Adversary(kind: kind, client: TorrentClient(options: options)), files: access ?? stored)
        let member = Member(node: try simulation.add(configuration, hosts: [host]), files: stored, kind: kind)
        members.append(member)
        if let command { send(command, to: member) }
        return member
    }

    @discardableResult
    func seed(_ sample: Sample, kind: Adversary.Kind = .honest, upload: Int64? = nil) throws -> Member {
        let member = try add(sample.request(), files: sample.files, kind: kind, upload: upload)
        try #require(run(until: [member], seconds: 10))
        return member
    }

    func send(_ command: TorrentCommand, to member: Member) {
        simulation.handle(.command(.sockets, command), at: member.node)
    }

    func run(seconds: Double) { simulation.run(for: .seconds(seconds)) }

    /// Returns whether these members complete in time.
    func run(until complete: [Member], seconds: Double) -> Bool {
        let end = self.seconds + seconds
        while self.seconds < end, !complete.allSatisfy(\.isComplete) { run(seconds: 0.1) }
        return complete.allSatisfy(\.isComplete)
    }
}
