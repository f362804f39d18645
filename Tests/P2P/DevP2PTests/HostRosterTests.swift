import DequeModule
import StarlingSansIO
import Testing

@testable import StarlingDevP2P

@Suite("HostRoster")
struct HostRosterTests {
    /// It works by itself: peers see nothing of it.
    private struct Worker: Capability {
        typealias Message = NoMessages
        typealias Event = Int

        static let name = CapabilityName("worker", version: 1)
        static let versions: [UInt64] = []

        mutating func started(_ node: inout CapabilityContext<Self>) { node.run("work") { 6 * 7 } }

        mutating func jobCompleted(_ result: Int, _ node: inout CapabilityContext<Self>) { node.emit(result) }
    }

    private enum Host { case worker, ball }

    private enum Event: Equatable {
        case worker(Int)
        case ball(PingPong.Event)
    }

    private var worker = CapabilityHost(Worker())
    private var ball = CapabilityHost(PingPong())
    private var roster = HostRoster<Host, Event>(firstIndex: 5)
    private var node = HostContext<any Sendable>(now: Fixture.start, random: NodeRandom(seed: 1))

    init() {
        worker.join(&roster, as: .worker)
        ball.join(&roster, as: .ball)
    }

    @Test("a host without capabilities takes no index")
    func indices() {
        #expect(roster.descriptors.map(\.name) == [PingPong.name])
        #expect(roster.owner(of: 5) == .ball && ball.index == 5)
        #expect(roster.hosts == [.worker, .ball])
    }

    @Test("effects are queued in order, and each host keeps its deadline")
    mutating func order() {
        roster.enqueue(ball.call(.started, &node), from: .ball, as: Event.ball)
        roster.enqueue(worker.call(.started, &node), from: .worker, as: Event.worker)
        roster.enqueue(ball.run(&node) { $1.emit(.worked(1)) }, from: .ball, as: Event.ball)
        #expect(node.effects.isEmpty && roster.effects.map(\.host) == [.ball, .worker, .ball])
        let deadline = Fixture.start + .seconds(60)
        #expect(roster.deadline == deadline)
        #expect(roster.isDue(.ball, now: deadline) && !roster.isDue(.worker, now: deadline))
    }

    @Test("an untyped call returns only its own effects")
    mutating func dispatch() {
        node.effects = [.heldBack, .heldBack]
        let output = worker.dispatch(.started, &node)
        #expect(output.effects.count == 1 && node.effects.count == 2)
    }
}
