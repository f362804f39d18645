import StarlingJSONRPC
import StarlingNodeRPC
import Testing

@testable import StarlingCluster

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

    @Test func samplesAreKeptOnceEachForAnHour() throws {
        let archive = SampleArchive()
        func samples(_ times: [Int]) -> [JSON] { times.map { ["timeMs": .number("\($0)")] } }
        func kept(_ name: String) throws -> [JSON]? { try JSONReader.read(archive.json(of: name)).array }
        for times in [[1, 2, 3], [2, 3, 4], [], [9]] { archive.add(samples(times), of: "node1") }
        #expect(try kept("node1") == samples([1, 2, 3, 4, 9]))
        #expect(try kept("node2") == [])
        let hour = samples(Array(10..<10 + SampleArchive.capacity))
        archive.add(hour, of: "node1")
        #expect(try kept("node1") == hour)
    }
}
