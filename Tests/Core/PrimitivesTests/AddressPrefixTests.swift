import StarlingPrimitives
import Testing

@Suite("Prefixes of addresses")
struct AddressPrefixTests {
    /// Each row: two addresses, and whether they share a subnet and a network group.
    @Test(
        arguments: [
            ("34.1.1.0", "34.1.1.255", true, true), ("34.1.1.0", "34.1.2.0", false, true),
            ("34.1.1.0", "34.2.1.0", false, false), ("2a00:1:2:3::1", "2a00:1:2:ffff::2", true, true),
            ("2a00:1:2::1", "2a00:1:3::1", false, true), ("2a00:1:2::1", "2a00:2:2::1", false, false),
            ("34.1.1.1", "::2201:101", false, false),
        ])
    func lengths(left: String, right: String, isOneSubnet: Bool, isOneGroup: Bool) throws {
        let (left, right) = (try #require(IPAddress(left)), try #require(IPAddress(right)))
        #expect((Subnet(left) == Subnet(right)) == isOneSubnet)
        #expect((NetworkGroup(left) == NetworkGroup(right)) == isOneGroup)
    }

    @Test(arguments: [
        ("34.1.1.7", "34.1.1.0/24"), ("2001:db8:1:2::3", "2001:db8:1::/48"), ("2001:db8::1", "2001:db8::/48"),
    ])
    func notation(ip: String, subnet: String) throws {
        #expect(Subnet(try #require(IPAddress(ip))).description == subnet)
    }

    @Test func localAddressesAreNotCounted() throws {
        var counter = PrefixCounter<Subnet>()
        let ips = try ["34.1.1.1", "34.1.1.2", "34.1.2.1", "10.0.0.1", "10.0.0.2", "fe80::1"].map {
            try #require(IPAddress($0))
        }
        for ip in ips { counter.add(ip) }
        #expect(ips.map { counter.count(of: $0) } == [2, 2, 1, 0, 0, 0])
        for ip in ips + ips { counter.remove(ip) }
        #expect(ips.map { counter.count(of: $0) } == [0, 0, 0, 0, 0, 0])
    }
}
