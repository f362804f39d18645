import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEngines
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime
import StarlingTestIO
import Testing

@testable import StarlingRecording

/// A folder with the record of one node on loopback.
struct Desk: Codable {
    /// The process of an exit test gets only the path, so it doesn't remove the directory.
    private enum CodingKeys: CodingKey { case folder }

    private var directory: TemporaryDirectory?
    let folder: String

    static let key = DevAccounts.nodeKey(0)

    init() {
        let directory = TemporaryDirectory()
        self.directory = directory
        folder = directory.path
    }

    var path: String { folder + "/record" }

    var bytes: Data { get throws { try Data(contentsOf: URL(fileURLWithPath: path)) } }

    func recorder(
        maxBytes: Int = 1 << 26, includesKeys: Bool = false, onStop: @escaping @Sendable (String) -> Void = { _ in }
    ) -> Recorder {
        var options = Recorder.Options(path: path, maxBytes: maxBytes, program: "test")
        (options.signer, options.includesKeys) = (DevAccounts.signerKey(0), includesKeys)
        return Recorder(options, onStop: onStop)
    }

    static func service(_ host: some HostConfiguration, _ recorder: Recorder?, store: any KeyValueStore = MemoryStore())
        -> NodeService
    {
        var node = NodeConfiguration(
            key: recorder == nil ? DevAccounts.nodeKey(1) : key, clientID: "test", udpPort: 0, tcpPort: 0)
        node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: node)
        (configuration.bindHost, configuration.recorder) = ("127.0.0.1", recorder)
        configuration.resolver = HostResolver { _ in [.loopback] }
        return NodeService(configuration: configuration, store: store, hosts: [host])
    }

    /// Runs a recorded node with a peer, which it finds by name, until it has added all numbers of the peer.
    ///
    /// - Returns: the sums that it has reported.
    @discardableResult
    func record(
        _ adder: Adder = Adder(), by given: Recorder? = nil, store: any KeyValueStore = MemoryStore(),
        first: (NodeService) async throws -> Void = { _ in }
    ) async throws -> [Int] {
        let recorder = given ?? recorder()
        let node = Self.service(CapabilityConfiguration(adder), recorder, store: store)
        let peer = Self.service(CapabilityConfiguration(Adder()), nil)
        let events = node.events(of: Adder.self)
        try await node.start()
        try await peer.start()
        try await first(node)
        let contact = try await peer.snapshot.contact
        try await node.addPeer(NodeReference("enode://\(contact.publicKey.hex)@peer.test:\(contact.tcpPort)"))
        var sums: [Int] = []
        for await sum in events.prefix(Adder.count) { sums.append(sum) }
        await node.stop()
        await peer.stop()
        recorder.finish()
        return sums
    }

    struct Outcome {
        var events: [NodeEvent] = []
        var unfinished: [String] = []
        var ending: StepReader.Ending?

        var sums: [Int] { events.compactMap { $0.event(of: Adder.self) } }
    }

    @discardableResult
    func replay(_ adder: Adder? = Adder(), consensus: (any ConsensusDriver)? = nil) throws(RecordingError) -> Outcome {
        var replay = try NodeReplay(
            StepReader(path: path), key: Self.key, consensus: consensus,
            own: adder.map { [CapabilityConfiguration($0)] } ?? [])
        var outcome = Outcome()
        while let step = try replay.next() {
            if !step.isFinished { outcome.unfinished.append(replay.summary(of: step)) }
            for case .event(let event) in try replay.run(step) { outcome.events.append(event) }
        }
        outcome.ending = replay.steps.ending
        return outcome
    }
}
