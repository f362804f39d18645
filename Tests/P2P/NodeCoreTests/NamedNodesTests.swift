import StarlingDevP2P
import StarlingEthCrypto
import StarlingKeyValue
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import StarlingTestKernel
import Testing

@Suite("Peers configured by host name")
struct NamedNodesTests {
    private static let start = Instant(unixSeconds: 1_760_000_000)
    private static let first = Endpoint(ip: .v4(0x0a00_0001), port: 7)
    private static let second = Endpoint(ip: .v4(0x0a00_0002), port: 7)
    private static let url = EnodeURL(publicKey: key(1).publicKey, host: .name("a.example"), tcpPort: 7)

    private var now = start

    private static func key(_ number: UInt64) -> PrivateKey {
        var random = NodeRandom(seed: number, stream: 5)
        return PrivateKey.generate(using: &random)
    }

    private static func node(_ change: (inout NodeConfiguration) -> Void) throws -> NodeCore {
        var configuration = NodeConfiguration(key: key(0), clientID: "test", udpPort: 30303, tcpPort: 30303)
        configuration.discoveryEnabled = false
        change(&configuration)
        var core = try NodeCore(
            configuration: configuration, store: MemoryStore(), random: NodeRandom(seed: 1), now: start)
        core.handle(.start, now: start)
        return core
    }

    private struct Activity: KernelLoop {
        var nodes: [NodeCore]
        var now: Instant
        let addresses: [IPAddress]?
        var dials: [Endpoint] = []
        var lookups: [NameLookup] = []
        var warnings: [String] = []

        mutating func perform(_ effect: KernelEffect, of index: Int) {
            switch effect {
            case .resolve(let lookup):
                lookups.append(lookup)
                if let addresses { nodes[index].handle(.resolved(lookup, addresses), now: now) }
            case .dial(let id, let endpoint, _):
                dials.append(endpoint)
                nodes[index].handle(.dialFailed(id), now: now)
            case .event(.nameNotFound(let reason, let pause)):
                warnings.append("\(reason), again in \(pause.nanoseconds / 1_000_000_000) s")
            default: break
            }
        }
    }

    /// Runs the node for some seconds. Each lookup is answered immediately with `addresses`, or never if that is nil;
    /// each dial fails.
    private mutating func run(_ core: inout NodeCore, _ seconds: Int64, _ addresses: [IPAddress]?) -> Activity {
        var activity = Activity(nodes: [core], now: now, addresses: addresses)
        activity.run(for: .seconds(seconds))
        core = activity.nodes[0]
        now = activity.now
        return activity
    }

    @Test("a static peer is dialed at its resolved address, even after that changes")
    mutating func staticPeer() throws {
        var core = try Self.node { $0.staticPeers = [.named(Self.url)] }
        let before = run(&core, 60, [Self.first.ip])
        #expect(before.lookups.count > 1 && before.lookups.allSatisfy { $0.host == "a.example" })
        #expect(!before.dials.isEmpty && before.dials.allSatisfy { $0 == Self.first })
        let after = run(&core, 120, [Self.second.ip])
        #expect(after.dials.last == Self.second)
    }

    @Test("an unresolved name is reported, and retried with backoff")
    mutating func notFound() throws {
        var core = try Self.node { $0.bootnodes = [.named(Self.url)] }
        let activity = run(&core, 20, [])
        #expect(activity.lookups.count == 3)
        #expect(
            activity.warnings == [5, 10, 20].map { "no address found for the host name 'a.example', again in \($0) s" })
    }

    @Test("a timed-out lookup is reported, and its late response is used")
    mutating func timeout() throws {
        var core = try Self.node { $0.staticPeers = [.named(Self.url)] }
        let activity = run(&core, 60, nil)
        #expect(activity.warnings == ["the DNS lookup of the host name 'a.example' is still pending, again in 5 s"])
        core.handle(.resolved(try #require(activity.lookups.first), [Self.first.ip]), now: now)
        #expect(activity.lookups.count == 1)
        #expect(run(&core, 1, nil).dials == [Self.first])
    }

    @Test("a stopped node looks nothing up")
    mutating func stopped() throws {
        var core = try Self.node { $0.staticPeers = [.named(Self.url)] }
        _ = core.takeEffects()
        core.handle(.stop, now: now)
        #expect(run(&core, 60, []).lookups.isEmpty)
    }

    @Test("an address in place of the name ends the lookups")
    mutating func address() throws {
        var core = try Self.node { _ in }
        core.handle(.addPeer(.named(Self.url)), now: now)
        #expect(run(&core, 1, nil).lookups.count == 1)
        core.handle(.addPeer(.contact(Self.url.contact(at: Self.second.ip))), now: now)
        let activity = run(&core, 120, [Self.first.ip])
        #expect(activity.lookups.isEmpty)
        #expect(!activity.dials.isEmpty && activity.dials.allSatisfy { $0 == Self.second })
    }
}
