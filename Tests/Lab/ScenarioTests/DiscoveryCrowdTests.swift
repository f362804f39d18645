import StarlingNodeRecord
import StarlingSansIO
import Testing

@testable import StarlingSimulator

@Test func aCrowdNoticesAFloodOfOneNode() throws {
    let simulation = Simulation(seed: 1, crypto: .plain)
    let node = try simulation.add(Network(nodes: 1, signers: 1).configuration(0))
    let identities = CrowdIdentities(count: 2)
    var crowd = DiscoveryCrowd(identities, random: NodeRandom(seed: 1))
    for count in 1...DiscoveryCrowd.floodLimit + 1 {
        _ = crowd.respond(to: [0], at: identities.contact(1).udpEndpoint, from: node, now: simulation.now)
        #expect(crowd.isFlooded == (count > DiscoveryCrowd.floodLimit))
    }
}
