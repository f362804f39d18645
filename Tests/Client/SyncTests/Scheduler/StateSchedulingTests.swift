import StarlingSansIO
import Testing

@Suite("The scheduler, with a state download")
struct StateSchedulingTests {
    private typealias Server = StateLinks.Server

    private func seconds(_ source: StateSource, _ servers: [Server]) throws -> Double {
        var links = StateLinks(source, servers)
        return try links.run()
    }

    @Test func aPeerThatHangsDoesNotStarveASlowOne() throws {
        let source = try StateSource(seed: 1)
        let slow = Server(latency: .seconds(4), joinsAfter: .milliseconds(100))
        let hung = Server(latency: .milliseconds(1), goodCount: 2)
        #expect(try seconds(source, [hung, slow]) < seconds(source, [slow]) + 10)
    }

    @Test(arguments: [100, 1_900, 5_000])
    func anUntriedPeerTakesTheLastRangeFromOneThatTrickles(milliseconds: Int) throws {
        let source = try StateSource(seed: 1, accounts: 8_000)
        let trickler = Server(latency: .milliseconds(1), goodCount: 30, trickle: .milliseconds(milliseconds))
        let honest = Server(latency: .milliseconds(50), joinsAfter: .seconds(10))
        #expect(try seconds(source, [trickler, honest]) < 20)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func faultyPeersAtMostDoubleTheTime(seed: UInt64) throws {
        var random = NodeRandom(seed: seed)
        func draw<Value>(_ values: Value...) -> Value { values[Int(random.next() % UInt64(values.count))] }
        let source = try StateSource(seed: seed, accounts: 2_000)
        let honest = Server(latency: .milliseconds(draw(20, 500, 4_000)), joinsAfter: .seconds(draw(0, 1, 20)))
        let faulty = (0..<draw(1, 3, 10, 40)).map { _ in
            Server(
                latency: .milliseconds(1), joinsAfter: .seconds(draw(0, 0, 5, 25)), goodCount: draw(0, 0, 1, 2),
                trickle: draw(nil, .milliseconds(10), .milliseconds(1_900), .seconds(14)))
        }
        let start = honest.joinsAfter.inSeconds
        #expect(try seconds(source, faulty + [honest]) - start <= 2 * (seconds(source, [honest]) - start) + 30)
    }

    @Test func fourServersDeliverMostOfTheirBandwidth() throws {
        let source = try StateSource(seed: 1, accounts: 600_000)
        let servers = [1e6, 2e6, 4e6, 8e6].map { Server(latency: .milliseconds(100), bytesPerSecond: $0) }
        var alone = StateLinks(source, [Server(latency: .milliseconds(100))])
        _ = try alone.run()
        // Bytes that are downloaded twice don't count.
        let share = try Double(alone.receivedBytes) / seconds(source, servers) / 15e6
        print("four servers: \(alone.receivedBytes) bytes at \(Int(share * 100)) % of their bandwidth")
        #expect(share >= 0.8)
    }
}
