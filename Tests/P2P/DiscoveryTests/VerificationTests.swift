import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

@Suite struct VerificationTests {
    private static let versions: [DiscoveryVersion] = [.v4, .v5]

    /// A network in which the node has been told of one silent node.
    private func network(_ version: DiscoveryVersion, demand: Int) throws -> (ScriptedNetwork, NodeContact) {
        var network = try ScriptedNetwork(version)
        network.node.sample = CandidateSample()
        network.node.sample?.demand = demand
        let contact = try network.addRemote(at: .v4(0x0808_0808))
        network.silent = [contact.udpEndpoint]
        network.relay(contact)
        return (network, contact)
    }

    @Test(arguments: versions) func aNodeIsFoundAfterLostPings(version: DiscoveryVersion) throws {
        var (network, contact) = try network(version, demand: 1)
        network.run(for: .seconds(5))
        network.silent = []
        network.run(for: .seconds(10))
        #expect(network.found == [contact.id])
    }

    @Test(arguments: versions, [0, 1])
    func aDeadNodeGetsFewRetriesAndOnlyOnDemand(version: DiscoveryVersion, demand: Int) throws {
        var (network, contact) = try network(version, demand: demand)
        network.run(for: .seconds(900))
        #expect(network.sent[contact.udpEndpoint]?.count == 1 + 4 * demand)
    }

    @Test func retriesAreBoundedAndFirstOnesHavePriority() {
        var queue = VerificationQueue()
        let now = Sample.start
        for number in 0..<100 as Range<UInt16> {
            queue.add(Sample.contact(number), by: .v5, now: now)
            queue.pingFailed(Sample.contact(number), by: .v5, now: now)
        }
        let first = Array(AnyIterator { queue.popRetry(demand: 1, now: now + .seconds(2)) })
        #expect(first.count == 64)
        for candidate in first { queue.pingFailed(candidate.contact, by: .v5, now: now) }
        queue.add(Sample.contact(100), by: .v5, now: now)
        queue.pingFailed(Sample.contact(100), by: .v5, now: now)
        #expect(queue.popRetry(demand: 1, now: now + .seconds(2))?.contact == Sample.contact(100))
    }

    @Test(arguments: versions) func returnPingsLeaveCapacityForVerifications(version: DiscoveryVersion) throws {
        var network = try ScriptedNetwork(version)
        var stranger = Sample.contact(500)
        for port in 2_000..<3_100 as Range<UInt16> {
            stranger.ip = .v4(0x0a00_0000 + UInt32(port))
            network.node.ping(stranger, isReturn: true, by: version, now: network.now)
        }
        let contact = try network.addRemote(at: .v4(0x0808_0808))
        network.relay(contact)
        #expect(network.found == [contact.id])
    }

    @Test func aSilentStrangerIsNotQueuedAtItsOtherAddress() throws {
        var network = try ScriptedNetwork(.v5)
        let other = Endpoint(ip: .v6(0x2a00 << 48, 1), port: 30303)
        var draft = NodeRecordDraft()
        for ip in [.v4(0x0808_0808), other.ip] { draft.setAddress(ip) }
        draft.set("udp", integer: 30303)
        let record = try draft.signed(seq: 1, by: Sample.key(500))
        let stranger = try #require(NodeContact(record, at: Endpoint(ip: .v4(0x0808_0808), port: 30303)))
        network.node.ping(stranger, isReturn: true, by: .v5, now: network.now)
        network.run(for: .seconds(5))
        #expect(network.sent[other] == nil)
    }
}
