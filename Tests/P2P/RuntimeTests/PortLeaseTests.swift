import StarlingNAT
import StarlingPrimitives
import Testing

@testable import StarlingRuntime

@Suite("Finding the router, and keeping a port mapped")
struct PortLeaseTests {
    /// A router and a clock in memory.
    private final class FakeRouter: Router {
        var now: Duration = .zero
        var outage: Range<Duration> = Duration.zero..<Duration.zero
        var error: RouterError = .noResponse
        var seconds: UInt32 = 60
        var external: IPAddress = .v4(0x2200_0001)
        var gateway: Gateway = Gateway(address: .v4(0xc0a8_0101), source: .v4(0xc0a8_0102))
        private(set) var grants: [Duration] = []
        private(set) var unmapCount: Int = 0
        private(set) var losses: [(at: Duration, text: String)] = []

        func map(_ ports: Ports) throws(RouterError) -> Lease {
            guard !outage.contains(now) else { throw error }
            grants.append(now)
            return Lease(.pmp, ip: external, ports: [ports.tcp], seconds: seconds)
        }

        func unmap(_ ports: Ports) { unmapCount += 1 }

        func makeLease() -> PortLease {
            let environment: PortLease.Environment = PortLease.Environment(
                now: { self.now }, isApplicable: { true }, gateway: { self.gateway }, router: { _, _ in self })
            return PortLease(
                .pmp(gateway: nil), family: .v4, ports: Ports(tcp: 30303, udp: 0), environment: environment)
        }

        func run(_ lease: inout PortLease, until end: Duration) {
            while now < end {
                let outcome: PortLease.Outcome = lease.refresh()
                if case .notForwarded(_, let text)? = outcome.report { losses.append((now, text)) }
                now += outcome.delay
            }
        }
    }

    private let router: FakeRouter = FakeRouter()

    @Test(arguments: [4, 60, 1200] as [UInt32], [RouterError.noResponse, .refused(code: 3)])
    func aMissedRenewalIsRetriedWithinTheLease(seconds: UInt32, error: RouterError) {
        let lifetime: Duration = .seconds(seconds)
        (router.seconds, router.error, router.outage) = (seconds, error, lifetime / 10..<lifetime * 0.9)
        var lease: PortLease = router.makeLease()
        router.run(&lease, until: lifetime)
        #expect(router.grants.count == 2 && router.losses.isEmpty && router.unmapCount == 0)
    }

    @Test func anExpiredLeaseIsReportedAndSoonRequestedAgain() throws {
        router.outage = Duration.seconds(1)..<Duration.seconds(70)
        var lease: PortLease = router.makeLease()
        router.run(&lease, until: .seconds(80))
        #expect((Duration.seconds(60)..<Duration.seconds(61)).contains(try #require(router.losses.first).at))
        #expect(router.grants.count == 2)
    }

    @Test func aLeaseEndsWithItsNetwork() {
        router.outage = Duration.seconds(1)..<Duration.seconds(70)
        var lease: PortLease = router.makeLease()
        router.run(&lease, until: .seconds(1))
        router.gateway = Gateway(address: .v4(0x0a02_0001), isGuessed: true, source: .v4(0x0a02_0002))
        router.run(&lease, until: .seconds(31))
        #expect(router.losses.count == 1 && router.losses[0].text.contains("--nat pmp:ADDRESS"))
    }

    @Test func aRouterBehindCarrierGradeNATIsNotAnnounced() {
        router.external = .v4(0x6440_0005)
        var lease: PortLease = router.makeLease()
        router.run(&lease, until: .seconds(1))
        #expect(router.unmapCount == 1 && router.losses.first?.text.contains("100.64.0.5 is private") == true)
    }

    /// Each row: the route's gateway, the own address, its netmask, the point-to-point peer, and the router.
    @Test(arguments: [
        ["10.0.0.9", "10.0.0.2", "255.255.255.0", "", "10.0.0.9"],
        ["", "192.168.1.2", "255.255.255.0", "", "192.168.1.1"], ["", "10.64.5.7", "255.255.0.0", "", "10.64.0.1"],
        ["", "10.2.0.2", "255.255.255.255", "10.2.0.2", "10.2.0.1"],
        ["", "10.8.0.6", "255.255.255.255", "10.8.0.5", "10.8.0.5"], ["", "34.1.1.2", "255.255.255.0", "", ""],
        ["", "192.168.1.1", "255.255.255.0", "", ""],
    ])
    func theRouterOfARoute(row: [String]) throws {
        let ips: [IPAddress?] = row.map { IPAddress($0) }
        let own: IPAddress = try #require(ips[1])
        let interface: Gateway.Interface = Gateway.Interface(address: own, netmask: ips[2], peer: ips[3])
        #expect(Gateway.on(Route(gateway: ips[0], source: own), interfaces: [interface]).address == ips[4])
    }

    @Test func aNamedRouterNeedsNoDefaultRoute() {
        #expect(Gateway.find(.v4, named: .loopback) == Gateway(address: .loopback, source: .loopback))
    }
}
