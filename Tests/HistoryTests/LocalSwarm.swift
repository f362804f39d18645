import Foundation
import Primitives
import StarlingBencode
import StarlingDHT
import StarlingHistory
import StarlingTorrent
import Synchronization

/// BitTorrent and a DHT in one process: a download copies a seeder's file. As in a real DHT, provider records outlive their peers.
final class LocalSwarm: Sendable {
    struct State {
        var seeds: [Hash20: [Int: (metainfo: Metainfo, directory: String)]] = [:]
        var announced: Set<Hash20> = []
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
                if let (metainfo, source) = swarm.state.withLock({ $0.seeds[infoHash]?.values.first }),
                    let bytes = FileManager.default.contents(atPath: "\(source)/\(metainfo.name)")
                {
                    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
                    try bytes.write(to: URL(fileURLWithPath: "\(directory)/\(metainfo.name)"))
                    swarm.state.withLock { $0.downloads.append(infoHash) }
                    progress(metainfo.totalLength, metainfo.totalLength)
                    return metainfo
                }
                try await Task.sleep(for: .milliseconds(20))
            }
        }

        func remove(_ infoHash: Hash20) { swarm.state.withLock { $0.seeds[infoHash]?[id] = nil } }

        func providers(of infoHash: Hash20) -> [Endpoint] {
            swarm.state.withLock { $0.announced.contains(infoHash) }
                ? [Endpoint("192.0.2.1:6881")].compactMap(\.self) : []
        }

        func publish(_ value: SignedValue) {
            swarm.state.withLock {
                if value.sequence > $0.values[value.publicKey]?.sequence ?? -1 { $0.values[value.publicKey] = value }
            }
        }

        func resolve(_ publicKey: Hash32) -> SignedValue? { swarm.state.withLock { $0.values[publicKey] } }
    }
}
