import StarlingBencode
import StarlingDHT
package import StarlingPrimitives
import Synchronization

// Resolves the host names of bootstrap nodes and peers, each in a task of its own.
extension TorrentNode {
    /// Whether the node should join a DHT, but has no address of it yet.
    var lacksBootstrapAddress: Bool { !settings.namedBootstrap.isEmpty && !bootstrap.withLock { $0.hasAddress } }

    func resolveBootstrapNames() async {
        warnIfRestricted(settings.bootstrap, "DHT bootstrap node")
        for name in settings.namedBootstrap {
            router.run(for: .ports) { [self] in
                await name.watch { endpoints, isFirst in
                    let usable = endpoints.filter(\.ip.isV4)
                    if usable.isEmpty {
                        router.warn(
                            "the DHT bootstrap node \(name.host) has no IPv4 address; retrying in the background")
                    } else {
                        warnIfRestricted(usable, "DHT bootstrap node")
                        await send(.dht(DHTCommand(request: router.nextNumber(), .addBootstrap(usable))))
                    }
                    bootstrap.withLock { state in
                        if isFirst { state.pendingNames -= 1 }
                        if !usable.isEmpty { state.hasAddress = true }
                    }
                }
            }
        }
        // Otherwise the first torrent's announce and search would fail, and be repeated only seconds later.
        await waitForBootstrapAddress(atMost: .milliseconds(500))
    }

    /// Also returns when all names have failed, or the task is cancelled.
    func waitForBootstrapAddress(atMost timeout: Duration) async {
        let deadline = ContinuousClock.now + timeout
        while bootstrap.withLock({ !$0.hasAddress && $0.pendingNames > 0 }), !Task.isCancelled, .now < deadline {
            try? await Task.sleep(for: .milliseconds(10))
        }
    }

    func resolvePeerNames(of sources: TorrentSources, for infoHash: Hash20) {
        for name in sources.namedPeers {
            router.run(for: .torrent(infoHash)) { [self] in
                await name.watch { endpoints, _ in
                    if endpoints.isEmpty {
                        router.warn("the peer \(name.host) has no address; retrying in the background")
                    }
                    warnIfRestricted(endpoints, "peer")
                    await send(.addPeers(infoHash, endpoints))
                }
            }
        }
    }

    package func warnIfRestricted(_ endpoints: [Endpoint], _ role: String) {
        for endpoint in endpoints where !settings.allowsAddress(endpoint.ip) {
            router.warn(
                "the \(role) \(endpoint) isn't contacted: it is outside the allowed address ranges (--netrestrict)")
        }
    }
}
