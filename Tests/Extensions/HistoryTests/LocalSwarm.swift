import Foundation
import StarlingBencode
import StarlingDHT
import StarlingPrimitives
import StarlingTorrent
import Synchronization

@testable import StarlingHistory

/// BitTorrent and a DHT in one process: a download copies a seeder's file. As in a real DHT, provider records outlive their peers.
final class LocalSwarm: Sendable {
    struct State {
        var seeds: [Hash20: [Int: (metainfo: Metainfo, directory: String)]] = [:]
        var announced: Set<Hash20> = []
        var heartbeats: [Hash20: Set<UInt16>] = [:]
        var values: [Hash32: SignedValue] = [:]
        var downloads: [Hash20] = []
        var peers = 0
    }

    let state = Mutex(State())

    var downloads: [Hash20] { state.withLock { $0.downloads } }

    func join() -> Peer {
        Peer(
            swarm: self,
            id: state.withLock {
                $0.peers += 1
                return $0.peers
            })
    }

    struct Peer: ContentNetwork {
        let swarm: LocalSwarm
        let id: Int

        func leave() { swarm.state.withLock { for hash in $0.seeds.keys { $0.seeds[hash]?[id] = nil } } }

        func seed(_ metainfo: Metainfo, from directory: String) {
            swarm.state.withLock {
                $0.seeds[metainfo.infoHash, default: [:]][id] = (metainfo, directory)
                $0.announced.insert(metainfo.infoHash)
            }
        }

        func download(
            _ infoHash: Hash20, into directory: String, peers: [Endpoint],
            progress: @escaping @Sendable (UInt64, UInt64) -> Void
        ) async throws -> Metainfo {
            while true {
                if let (metainfo, source) = swarm.state.withLock({ $0.seeds[infoHash]?.values.randomElement() }),
                    let bytes = FileManager.default.contents(atPath: "\(source)/\(metainfo.name)")
                {
                    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
                    try bytes.write(to: URL(fileURLWithPath: "\(directory)/\(metainfo.name)"))
                    guard try Metainfo.ofFile(metainfo.name, in: directory).infoHash == infoHash else {
                        try await Task.sleep(for: .milliseconds(20))
                        continue
                    }
                    seed(metainfo, from: directory)
                    swarm.state.withLock { $0.downloads.append(infoHash) }
                    progress(metainfo.totalLength, metainfo.totalLength)
                    return metainfo
                }
                try await Task.sleep(for: .milliseconds(20))
            }
        }

        func remove(_ infoHash: Hash20) { swarm.state.withLock { $0.seeds[infoHash]?[id] = nil } }

        func peerCount(of infoHash: Hash20) -> Int? {
            swarm.state.withLock { $0.seeds[infoHash]?[id] == nil ? nil : 0 }
        }

        func announce(_ key: Hash20, port: UInt16) {
            swarm.state.withLock { _ = $0.heartbeats[key, default: []].insert(port) }
        }

        func providers(of infoHash: Hash20) -> [Endpoint] {
            let ports: Set<UInt16> = swarm.state.withLock {
                $0.announced.contains(infoHash) ? [6881] : $0.heartbeats[infoHash] ?? []
            }
            return ports.compactMap { Endpoint("192.0.2.1:\($0)") }
        }

        func publish(_ value: SignedValue) {
            swarm.state.withLock {
                if value.sequence > $0.values[value.publicKey]?.sequence ?? -1 { $0.values[value.publicKey] = value }
            }
        }

        func resolve(_ publicKey: Hash32) -> SignedValue? { swarm.state.withLock { $0.values[publicKey] } }
    }
}
