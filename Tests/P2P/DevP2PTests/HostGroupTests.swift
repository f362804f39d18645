import SansIO
import Testing

@testable import DevP2P

@Suite("HostGroup")
struct HostGroupTests {
    /// It works by itself: peers see nothing of it.
    private struct Worker: Capability {
        typealias Message = NoMessages
        typealias Event = Int

        static let name = CapabilityName("worker", version: 1)
        static let versions: [UInt64] = []

        mutating func started(_ node: inout CapabilityContext<Self>) { node.run("work") { 6 * 7 } }

        mutating func jobCompleted(_ result: Int, _ node: inout CapabilityContext<Self>) { node.emit(result) }
    }

    private struct Group: HostGroup {
        enum Event: Sendable, Equatable {
            case worker(Int)
            case ball(PingPong.Event)
        }

        var worker = CapabilityHost(Worker())
        var ball = CapabilityHost(PingPong())
        let members: [HostMember<Self>] = [
            HostMember(Event.worker) { $1(&$0.worker) }, HostMember(Event.ball) { $1(&$0.ball) },
        ]
        var roster = HostRoster<Event>()
    }

    private var group = Group()
    private var node = HostContext<any Sendable>(now: Fixture.start, random: NodeRandom(seed: 1))

    init() { group.place(from: 5) }

    private func takeEffects(_ group: inout Group) -> [(host: Int, effect: HostEffect<Group.Event>)] {
        var effects: [(Int, HostEffect<Group.Event>)] = []
        while let next = group.roster.popEffect() { effects.append(next) }
        return effects
    }

    @Test("each host has its capabilities in the node's list, and one without any has none")
    func places() {
        #expect(group.roster.descriptors.map(\.name) == [PingPong.name])
        #expect(group.owner(of: 5) == 1 && group.ball.index == 5)
        #expect(group.place(of: Worker.self) == 0 && group.place(of: PingPong.self) == 1)
        #expect(group.members.map(\.names) == [[], [PingPong.name]])
    }

    @Test("what hosts want done waits in order, and nothing of it gets to the node by itself")
    func order() {
        var (group, node) = (group, node)
        group.call(1, .started, &node)
        group.call(0, .started, &node)
        group.with(Group.Event.ball, { $1(&$0.ball) }, &node) { $1.emit(.worked(1)) }
        #expect(node.effects.isEmpty && !group.roster.isSettled)
        #expect(takeEffects(&group).map(\.host) == [1, 0, 1])
        #expect(group.roster.isSettled && group.roster.deadline == Fixture.start + .seconds(60))
    }

    @Test("a job goes back to the host that wanted it, by a ticket that no other job of the group has")
    func tickets() throws {
        var (group, node) = (group, node)
        group.call(0, .started, &node)
        let (host, effect) = try #require(takeEffects(&group).first)
        var own = JobTable<Int>()
        let passed = [group.passing(effect.erased, of: host), group.passing(.run(own.add("own") { 1 }), of: nil)]
        let jobs = passed.compactMap { if case .run(let job) = $0 { job } else { nil } }
        #expect(Set(jobs.map(\.ticket)).count == 2)
        #expect(group.owner(ofTicket: jobs[1].ticket).host == nil)
        jobs[0].work()
        let (owner, ticket) = group.owner(ofTicket: jobs[0].ticket)
        group.call(try #require(owner), .jobCompleted(ticket: ticket), &node)
        let events = takeEffects(&group).compactMap { if case .event(let event) = $0.effect { event } else { nil } }
        #expect(events == [.worker(42)])
    }
}
