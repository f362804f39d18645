import DevP2P
import EthCrypto
import KeyValue
import NodeCore
import NodeRecord
import Primitives
import SansIO
import Testing

/// A node whose peers are given by host name: what it asks the driver to look up, and what follows from the answers.
@Suite("A node that knows others by host name")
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

    /// What a node has done.
    private struct Deeds {
        var dials: [Endpoint] = []
        var lookups: [NameLookup] = []
        var warnings: [String] = []
    }

    /// Runs the node for some seconds. Each lookup is answered immediately with `addresses`, or never if that is nil;
    /// each dial fails.
    private mutating func run(_ core: inout NodeCore, _ seconds: Int64, _ addresses: [IPAddress]?) -> Deeds {
        let end = now + .seconds(seconds)
        var deeds = Deeds()
        while true {
            let effects = core.takeEffects()
            for effect in effects {
                switch effect {
                case .resolve(let lookup):
                    deeds.lookups.append(lookup)
                    if let addresses { core.handle(.resolved(lookup, addresses), now: now) }
                case .dial(let id, let endpoint, _):
                    deeds.dials.append(endpoint)
                    core.handle(.dialFailed(id), now: now)
                case .event(.nameNotFound(let why, let pause)):
                    deeds.warnings.append("\(why), again in \(pause.nanoseconds / 1_000_000_000) s")
                default: break
                }
            }
            // What the answers have led to comes first.
            guard effects.isEmpty else { continue }
            guard let deadline = core.deadline, deadline <= end else { break }
            now = max(now, deadline)
            core.handle(.deadlineReached, now: now)
        }
        now = end
        return deeds
    }

    @Test("a static peer is dialed where its name is, also after that has changed")
    mutating func staticPeer() throws {
        var core = try Self.node { $0.staticPeers = [.named(Self.url)] }
        let before = run(&core, 60, [Self.first.ip])
        #expect(before.lookups.count > 1 && before.lookups.allSatisfy { $0.host == "a.example" })
        #expect(!before.dials.isEmpty && before.dials.allSatisfy { $0 == Self.first })
        let after = run(&core, 120, [Self.second.ip])
        #expect(after.dials.last == Self.second)
    }

    @Test("a name without an address is an event, and is looked up ever more rarely")
    mutating func notFound() throws {
        var core = try Self.node { $0.bootnodes = [.named(Self.url)] }
        let deeds = run(&core, 20, [])
        #expect(deeds.lookups.count == 3)
        #expect(
            deeds.warnings == [5, 10, 20].map { "no address found for the host name 'a.example', again in \($0) s" })
    }

    @Test("a lookup without an answer is an event, and the late answer counts")
    mutating func noAnswer() throws {
        var core = try Self.node { $0.staticPeers = [.named(Self.url)] }
        let deeds = run(&core, 60, nil)
        #expect(deeds.warnings == ["the DNS lookup of the host name 'a.example' is still pending, again in 5 s"])
        core.handle(.resolved(try #require(deeds.lookups.first), [Self.first.ip]), now: now)
        #expect(deeds.lookups.count == 1)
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
        let deeds = run(&core, 120, [Self.first.ip])
        #expect(deeds.lookups.isEmpty)
        #expect(!deeds.dials.isEmpty && deeds.dials.allSatisfy { $0 == Self.second })
    }
}
