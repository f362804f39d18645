import Testing

@testable import Cluster

@Suite("How often a cluster asks its nodes")
struct ObservationsTests {
    @Test func onlyNodesThatAreWaitedForAreAskedOften() async {
        let observations = Observations([])
        await observations.start(awaitingPeers: 8)
        #expect(await observations.pause(age: 0, peers: nil) < 0.05)
        #expect(await observations.pause(age: 0.2, peers: 7) == 0.1)
        #expect(await observations.pause(age: 0.2, peers: 8) == 0.5)
        #expect(await observations.pause(age: 60, peers: nil) == 0.5)
    }
}
