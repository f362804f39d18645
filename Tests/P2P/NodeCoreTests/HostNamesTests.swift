import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingNodeCore

/// The schedule of lookups, in virtual time.
@Suite("Nodes by host name")
struct HostNamesTests {
    private static func key(_ number: Int) -> PublicKey {
        var random = NodeRandom(seed: UInt64(number), stream: 5)
        return PrivateKey.generate(using: &random).publicKey
    }

    private static let url = EnodeURL(
        publicKey: key(0), host: .name("a.example"), tcpPort: 7, udpPort: 9)
    private static let id = url.publicKey.nodeID
    private static let other = EnodeURL(
        publicKey: key(1), host: .name("b.example"), tcpPort: 7)
    private let start = Instant(unixSeconds: 0)

    private func names(_ urls: [EnodeURL] = [url], _ role: HostNames.Role = .staticPeer) -> HostNames {
        var names = HostNames()
        for url in urls { _ = names.add(url, role, now: start) }
        return names
    }

    private func due(_ names: inout HostNames, _ second: Int64, disconnected: Bool = true) -> [NameLookup] {
        names.due(now: start + .seconds(second)) { _, _ in disconnected }
    }

    private func moved(_ ip: IPAddress, _ role: HostNames.Role = .staticPeer) -> HostNames.Outcome {
        .moved(Self.url.contact(at: ip), role)
    }

    @Test func anUnresolvedNameIsRetriedWithBackoff() throws {
        var names = names()
        var now = start
        var delays: [Duration] = []
        for _ in 0..<9 {
            let lookups = names.due(now: now) { _, _ in false }
            let lookup = try #require(lookups.first)
            #expect(lookup.host == "a.example")
            guard case .failed(let error, let delay) = names.resolved(lookup, [], now: now) else {
                Issue.record("the failure isn't reported")
                return
            }
            #expect("\(error)" == "no address found for the host name 'a.example'")
            delays.append(delay)
            #expect(names.deadline == now + delay)
            now = now + delay
        }
        #expect(delays == [5, 10, 20, 40, 80, 160, 300, 300, 300].map { .seconds($0) })
    }

    @Test func aNodeThatIsNotConnectedIsLookedUpAgain() {
        var names = names()
        var outcome = names.resolved(due(&names, 0)[0], [.loopback], now: start)
        #expect(outcome == moved(.loopback))
        #expect(due(&names, 29).isEmpty)
        outcome = names.resolved(due(&names, 30)[0], [.loopback], now: start + .seconds(30))
        #expect(outcome == .nothing)
        // No lookups while the node is connected.
        for second: Int64 in [60, 90, 120] { #expect(due(&names, second, disconnected: false).isEmpty) }
        outcome = names.resolved(due(&names, 150)[0], [.v4(1)], now: start + .seconds(150))
        #expect(outcome == moved(.v4(1)))
    }

    @Test func eachDialLooksTheNameUp() throws {
        var names = names()
        _ = names.resolved(due(&names, 0)[0], [.loopback], now: start)
        // The address is still fresh at the first dial.
        let fresh = names.dialing(Self.id, now: start + .seconds(4))
        #expect(fresh == nil)
        for (second, ip) in [(5, IPAddress.v4(2)), (10, .v4(3))] {
            let now = start + .seconds(Int64(second))
            let dial = names.dialing(Self.id, now: now)
            let lookup = try #require(dial)
            // No second one meanwhile.
            let again = names.dialing(Self.id, now: now)
            #expect(again == nil)
            let outcome = names.resolved(lookup, [ip], now: now)
            #expect(outcome == moved(ip))
        }
        let stranger = names.dialing(Self.other.publicKey.nodeID, now: start + .seconds(100))
        #expect(stranger == nil)
    }

    /// A dial keeps its address. If the node isn't reached there, the next one is tried.
    @Test func severalAddressesAreTriedInTurn() throws {
        var names = names()
        let all: [IPAddress] = [.v4(1), .v4(2)]
        var outcome = names.resolved(due(&names, 0)[0], all, now: start)
        #expect(outcome == moved(.v4(1)))
        let dial = names.dialing(Self.id, now: start + .seconds(10))
        outcome = names.resolved(try #require(dial), all.reversed(), now: start + .seconds(10))
        #expect(outcome == .nothing)
        outcome = names.resolved(due(&names, 40)[0], all, now: start + .seconds(40))
        #expect(outcome == moved(.v4(2)))
        outcome = names.resolved(due(&names, 70)[0], all, now: start + .seconds(70))
        #expect(outcome == moved(.v4(1)))
    }

    @Test func aSlowNameDelaysNoOtherAndALateAnswerCounts() {
        var names = names([Self.url, Self.other])
        let lookups = due(&names, 0)
        #expect(lookups.map(\.host) == ["a.example", "b.example"])
        let fast = names.resolved(lookups[1], [.v4(5)], now: start)
        #expect(fast == .moved(Self.other.contact(at: .v4(5)), .staticPeer))
        let early = names.overdue(now: start + .seconds(9))
        #expect(early.isEmpty)
        let late = names.overdue(now: start + HostNames.timeout)
        #expect(late == [.failed(HostNotFound(host: "a.example", isTimeout: true), again: .seconds(5))])
        let twice = names.overdue(now: start + .seconds(100))
        #expect(twice.isEmpty)
        // Never two at once.
        #expect(due(&names, 100, disconnected: false).isEmpty)
        let outcome = names.resolved(lookups[0], [.v4(1)], now: start + .seconds(100))
        #expect(outcome == moved(.v4(1)))
    }

    @Test func aRemovedNameIsNoLongerResolved() {
        var names = names()
        let lookup = due(&names, 0)[0]
        names.removeStatic(Self.id)
        let outcome = names.resolved(lookup, [.loopback], now: start)
        #expect(outcome == .nothing)
        #expect(due(&names, 1_000).isEmpty)
        // A bootnode stays one.
        var bootnodes = self.names([Self.url], .bootnode)
        bootnodes.removeStatic(Self.id)
        #expect(due(&bootnodes, 0).count == 1)
    }

    @Test func theNumberOfNamesIsLimited() {
        var names = HostNames()
        for index in 0..<HostNames.maxCount {
            let url = EnodeURL(publicKey: Self.key(index), host: .name("x"), tcpPort: 1)
            let isAdded = names.add(url, .staticPeer, now: start)
            #expect(isAdded)
        }
        let last = EnodeURL(publicKey: Self.key(HostNames.maxCount), host: .name("x"), tcpPort: 1)
        #expect(!names.hasCapacity(for: last, .staticPeer))
        let isAdded = names.add(last, .staticPeer, now: start)
        #expect(!isAdded)
        // Replacing an entry needs no capacity.
        #expect(names.hasCapacity(for: Self.url, .staticPeer) && !names.hasCapacity(for: Self.url, .bootnode))
        let again = names.add(Self.url, .staticPeer, now: start)
        #expect(again)
    }
}
