import Foundation
import StarlingDevP2P
import StarlingPrimitives
import StarlingSansIO
import StarlingSimulator
import Testing

@testable import StarlingTorrent

let isLong = ProcessInfo.processInfo.environment["TEST_STARLING_LONG"] != nil

@Suite("Swarms in the simulator")
struct SwarmTests {
    /// The default run has a quarter of the size and of the rate.
    @Test(arguments: isLong ? [1, 2, 3, 4, 5] : [1])
    func twentyDownloadersShareOneSeed(seed: UInt64) throws {
        let scale = isLong ? 1 : 4
        let sample = try Sample(bytes: (16 << 20) / scale, pieceLength: (256 << 10) / scale)
        let (network, rate) = (TorrentNetwork(seed: seed), Int64(1_000_000 / scale))
        let origin = try network.seed(sample, upload: rate)
        let start = network.seconds
        let others = try (0..<20).map { _ in try network.add(sample.request(peers: [origin.endpoint]), upload: rate) }
        try #require(network.run(until: others, seconds: 100))
        let size = Double(sample.metainfo.totalLength)
        let (time, copies) = (
            (network.seconds - start) / (size / Double(rate)), Double(origin.node.traffic.bytesSent) / size
        )
        let received = others.map { Double($0.status.downloadedBytes) }.reduce(0, +) / size / 20
        if isLong { print("seed \(seed): \(time) times the bound, \(copies) copies, \(received) downloads each") }
        #expect(time < 1.4 && copies < 1.25 && received < 1.1)
        #expect(others.allSatisfy { sample.isStored(in: $0.files) && $0.banned.isEmpty })
    }

    @Test(arguments: isLong ? [1, 2, 3] : [1])
    func liarsChurnAndFreeRiders(seed: UInt64) throws {
        let (count, scale) = isLong ? (50, 1) : (20, 4)
        let sample = try Sample(bytes: (16 << 20) / scale, pieceLength: (256 << 10) / scale)
        let (network, rate) = (TorrentNetwork(seed: seed), Int64(200_000 / scale))
        // The seed is faster, so that the peers' upload is what is scarce.
        let origin = try network.seed(sample, upload: 3 * rate)
        let request = sample.request(peers: [origin.endpoint])
        let first = try (0..<count).map { number in
            let kind: Adversary.Kind = number % 10 == 3 ? .liar : number % 10 == 6 ? .freeRider : .honest
            return try network.add(request, files: [:], kind: kind, upload: rate)
        }
        var random = NodeRandom(seed: seed)
        for leaving in first.filter({ $0.kind == .honest }).shuffled(using: &random).prefix(count * 3 / 10) {
            network.run(seconds: 150 / Double(count))
            network.simulation.crash(leaving.node)
            try network.add(request, upload: rate)
        }
        let staying = network.members.filter { $0.node.isRunning && $0.kind != .liar }
        try #require(network.run(until: staying, seconds: 900))
        #expect(staying.allSatisfy { sample.isStored(in: $0.files) })
        let liars = Set(first.filter { $0.kind == .liar }.map(\.endpoint.ip))
        #expect(Set(network.members.flatMap(\.banned)) == liars)
        func times(_ kind: Adversary.Kind) -> [Double] {
            first.filter { $0.kind == kind && $0.node.isRunning }.flatMap(\.completions).sorted()
        }
        let (honest, riders) = (times(.honest), times(.freeRider))
        if isLong { print("seed \(seed): honest \(honest.map { Int($0) }), free riders \(riders.map { Int($0) })") }
        #expect(try #require(honest.last) < #require(riders.first))
    }

    @Test func aRunIsReproducible() throws {
        let sample = try Sample(bytes: 500_000)
        let traces = try (0..<2).map { _ in
            let network = TorrentNetwork()
            let origin = try network.seed(sample, upload: 100_000)
            let others = try (0..<5).map { _ in try network.add(sample.request(peers: [origin.endpoint], magnet: true))
            }
            #expect(network.run(until: others, seconds: 30))
            return network.simulation.trace.hash
        }
        #expect(traces[0] == traces[1])
    }
}
