import StarlingNodeRecord
import StarlingPrimitives
import StarlingSansIO
import Testing

@testable import StarlingDiscovery

@Suite struct EndpointVoteTests {
    private let now: Instant = Sample.start
    private let external: Endpoint = .init(ip: .v4(0x0606_0606), port: 40404)

    private func host(inSubnet number: UInt32) -> IPAddress { .v4(0x0808_0001 + number << 8) }

    private func prediction(of endpoint: Endpoint, by hosts: [IPAddress]) -> Endpoint? {
        var predictor = EndpointPredictor()
        for host in hosts { predictor.add(endpoint, by: host, now: now) }
        return predictor.prediction(isV4: endpoint.ip.isV4)
    }

    @Test func eachSubnetHasOneVote() {
        #expect(prediction(of: external, by: (0..<10).map(host)) == external)
        #expect(prediction(of: external, by: (0..<9).map(host) + (2..<20).map { .v4(0x0808_0000 + $0) }) == nil)
        let v6 = Endpoint(ip: .v6(0x2a01 << 48, 1), port: 1)
        #expect(prediction(of: v6, by: (0..<10).map { .v6(0x2a00 << 48 + $0 << 16, 1) }) == v6)
        #expect(prediction(of: v6, by: (0..<12).map { .v6(0x2a00 << 48 + $0, 1) }) == nil)
    }

    @Test func aHostVotesOnlyInItsOwnFamily() {
        #expect(prediction(of: external, by: (0..<12).map { .v6(0x2a00 << 48 + $0 << 16, 1) }) == nil)
        #expect(prediction(of: Endpoint(ip: .v6(0x2a01 << 48, 1), port: 1), by: (0..<12).map(host)) == nil)
    }

    @Test func localHostsVoteSeparatelyOnlyForALocalAddress() {
        let hosts = (1...10).map { IPAddress.v4(0x0a00_0000 + $0) }
        let local = Endpoint(ip: .v4(0x0a00_0063), port: 1)
        #expect(prediction(of: local, by: hosts) == local)
        #expect(prediction(of: external, by: hosts) == nil)
    }

    @Test func impossibleEndpointsGetNoVotes() {
        #expect(prediction(of: Endpoint(ip: .loopback, port: 1), by: (0..<10).map(host)) == nil)
        #expect(prediction(of: Endpoint(ip: external.ip, port: 0), by: (0..<10).map(host)) == nil)
    }

    @Test func theRecentMajorityWins() {
        var predictor = EndpointPredictor()
        for number in 0..<21 as Range<UInt32> {
            predictor.add(number < 10 ? ScriptedNetwork.endpoint : external, by: host(inSubnet: number), now: now)
        }
        #expect(predictor.prediction(isV4: true) == external)
        predictor.add(external, by: host(inSubnet: 0), now: now + .seconds(301))
        #expect(predictor.prediction(isV4: true) == nil)
    }

    @Test(arguments: [DiscoveryVersion.v4, .v5]) func relayedNodesChangeTheRecord(version: DiscoveryVersion) throws {
        var network = try ScriptedNetwork(version)
        let seq = network.node.localRecord.seq
        for number in 0..<12 as Range<UInt32> {
            network.relay(try network.addRemote(at: host(inSubnet: number), observing: external))
        }
        let record = network.node.localRecord
        #expect(record.ip == external.ip)
        #expect(record.udp == external.port)
        #expect(record.tcp == 30303)
        #expect(record.seq == seq + 1)
        #expect(network.effects.count { $0 == .endpointChanged(from: nil, to: external) } == 1)
    }

    @Test(arguments: [DiscoveryVersion.v4, .v5]) func strangersHaveNoVote(version: DiscoveryVersion) throws {
        var network = try ScriptedNetwork(version)
        for number in 0..<12 as Range<UInt32> {
            network.ping(from: try network.addRemote(at: host(inSubnet: number), observing: external))
        }
        // The table's liveness checks ping the strangers too.
        network.run(for: .seconds(600))
        #expect(network.node.table.liveCount == 12)
        #expect(network.node.localRecord.endpoint == nil)
    }

    @Test(arguments: [DiscoveryVersion.v4, .v5])
    func aStrangerConfirmsTheAddressOfAnInterface(version: DiscoveryVersion) throws {
        var network = try ScriptedNetwork(version)
        network.node.changeEndpoint { $0.interfaces = [ScriptedNetwork.endpoint.ip] }
        network.ping(from: try network.addRemote(at: host(inSubnet: 0)))
        #expect(network.node.localRecord.ip == ScriptedNetwork.endpoint.ip)
    }
}
