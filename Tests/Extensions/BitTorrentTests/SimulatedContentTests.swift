import StarlingBencode
import StarlingBitTorrent
import StarlingDHT
import StarlingDevP2P
import StarlingEthCrypto
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import StarlingTorrent
import StarlingVirtualNetwork
import Testing

/// Publishes `rate` bytes a second on a topic.
private struct Gossiper: Capability {
    typealias Message = NoMessages

    static let name = CapabilityName("gossiper", version: 1)

    var rate = 0
    var received = 0

    mutating func started(_ node: inout CapabilityContext<Self>) {
        node.subscribe(to: Topic("noise"))
        node.deadline = node.now + .seconds(3)
    }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        guard rate > 0 else { return }
        node.publish((0..<rate / 10).map { _ in UInt8.random(in: 0...255, using: &node.random) }, on: Topic("noise"))
        node.deadline = node.now + .milliseconds(100)
    }

    mutating func topicMessage(_ message: TopicMessage, _ node: inout CapabilityContext<Self>) -> TopicVerdict {
        received += message.bytes.count
        return .accept
    }
}

@Suite("BitTorrent with its DHT on the node core")
struct SimulatedContentTests {
    private let simulation = Simulation(seed: 1, crypto: .plain)
    private let content = (0..<1_000_000).map { UInt8(truncatingIfNeeded: $0 &* 2_654_435_761 >> 11) }
    private let files = (0..<4).map { _ in MemoryFiles() }

    private func address(_ index: Int) -> IPAddress { .v4(0x2200_0001 + UInt32(index) << 16) }

    /// Node 0 is the bootstrap node.
    @discardableResult
    private func add(_ gossiper: Gossiper = Gossiper(), _ change: (inout NodeConfiguration) -> Void = { _ in }) throws
        -> SimulatedNode
    {
        let index = simulation.nodes.count
        var node = NodeConfiguration(
            key: try PrivateKey([UInt8](repeating: UInt8(index + 1), count: 32)), clientID: "test",
            advertisedIP: address(index), udpPort: 30303, tcpPort: 30303)
        node.discoveryEnabled = false
        change(&node)
        let dht = DHTOptions(bootstrap: index == 0 ? [] : [Endpoint(ip: address(0), port: 6881)])
        let hosted = ContentProtocol(torrents: TorrentOptions(), dht: dht)
        return try simulation.add(
            node, hosts: [SocketHostConfiguration(hosted, files: files[index]), CapabilityConfiguration(gossiper)])
    }

    private func seed(at node: SimulatedNode, isPrivate: Bool = false) throws -> Hash20 {
        files[node.index].write(content[...], to: "file", below: "in/", at: 0)
        let torrent = try Metainfo.create(
            name: "file", content: .file(length: UInt64(content.count)), in: "in", files: files[node.index])
        let request = TorrentRequest(infoHash: torrent.infoHash, metainfo: torrent.encoded, directory: "in")
        simulation.handle(.command(.sockets, ContentCommand.add(request, isPrivate: isPrivate)), at: node)
        return torrent.infoHash
    }

    private func fetch(_ infoHash: Hash20, at node: SimulatedNode) {
        let request = TorrentRequest(infoHash: infoHash, directory: "out")
        simulation.handle(.command(.sockets, ContentCommand.add(request, isPrivate: false)), at: node)
    }

    private func isComplete(_ node: SimulatedNode) -> Bool { files[node.index]["out/file"] == content }

    @Test(arguments: [false, true]) func theDHTFindsASeedUnlessItsTorrentIsPrivate(isPrivate: Bool) throws {
        try add()
        let infoHash = try seed(at: add(), isPrivate: isPrivate)
        simulation.run(for: .seconds(5))
        let downloader = try add()
        fetch(infoHash, at: downloader)
        simulation.run(for: .seconds(30))
        #expect(isComplete(downloader) == !isPrivate)
    }

    @Test func aPartitionStallsADownloadUntilItHeals() throws {
        let source = try add()
        simulation.setLink(of: source, upload: 100_000, download: 1e7)
        let (infoHash, downloader) = (try seed(at: source), try add())
        fetch(infoHash, at: downloader)
        simulation.run(for: .seconds(4))
        simulation.setSide(1, of: downloader)
        simulation.block(from: 0, to: 1)
        simulation.block(from: 1, to: 0)
        simulation.run(for: .seconds(1_800))
        #expect(!isComplete(downloader) && downloader.traffic.bytesReceived > 100_000)
        simulation.heal()
        simulation.run(for: .seconds(600))
        #expect(isComplete(downloader))
    }

    /// Of 100 kB/s, gossip takes 75, so the megabyte needs 40 seconds instead of 10.
    @Test func torrentsGetOnlyTheUploadThatGossipLeaves() throws {
        let limit = try #require(UploadLimit(bytesPerSecond: 100_000))
        let source = try add(Gossiper(rate: 75_000)) { $0.uploadLimits = [limit] }
        let contact = NodeContact(
            publicKey: source.configuration.key.publicKey, ip: address(0), udpPort: 30303, tcpPort: 30303)
        let (infoHash, downloader) = (try seed(at: source), try add { $0.staticPeers = [.contact(contact)] })
        simulation.run(for: .seconds(5))
        fetch(infoHash, at: downloader)
        simulation.run(for: .seconds(30))
        let wasEarly = isComplete(downloader)
        simulation.run(for: .seconds(25))
        let isDone = isComplete(downloader)
        // Swift Testing crashes when it describes a whole node, so the expectations have only plain values.
        let gossip = downloader.core.host(CapabilityHost<Gossiper>.self)?.capability.received ?? 0
        let delayed = source.core.uploadStatus.heldBack.relayDelayed
        #expect(!wasEarly && isDone)
        #expect(gossip > 75_000 * 56 && delayed == 0)
    }
}
