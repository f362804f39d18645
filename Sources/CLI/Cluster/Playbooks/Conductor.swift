import Faults
import SansIO
import StarlingLab
import Synchronization

/// Performs the actions of a `Play` on a cluster, in real time.
///
/// Faults and orders each have a task of their own, so that a node that is slow to respond delays no fault.
final class Conductor: Sendable {
    private struct State {
        var play: Play
        var agenda: Agenda<Director.Cue> = .init()
        var orders: [Order] = []
        var failures: [String] = []
    }

    private static let pollInterval: Duration = .milliseconds(20)

    private let state: Mutex<State>
    private let crew: ProcessCrew
    private let users: PlaybookUsers?
    private let start: ContinuousClock.Instant
    private let tell: @Sendable (String, _ second: Double) -> Void

    /// - Parameter tell: reports that a fault has begun or ended.
    init(
        _ play: Play, _ crew: ProcessCrew, _ users: PlaybookUsers?, start: ContinuousClock.Instant,
        tell: @escaping @Sendable (String, Double) -> Void
    ) {
        state = Mutex(State(play: play))
        self.crew = crew
        self.users = users
        self.start = start
        self.tell = tell
    }

    /// The faults that the cluster has refused.
    var failures: [String] { state.withLock(\.failures) }

    func withPlay<Value: Sendable>(_ body: (inout Play) -> Value) -> Value { state.withLock { body(&$0.play) } }

    /// Runs until its task is cancelled.
    func run(_ control: ControlServer, _ roster: Roster) async {
        async let ordered: Void = carryOutOrders()
        var told = withPlay(\.disruptions)
        repeat {
            for (second, disruptions) in takeChanges(at: (ContinuousClock.now - start).inSeconds) {
                var request: ControlRequest = .init(.replace(disruptions))
                // A playbook can only wipe the chain that it has created.
                request.isForced = true
                do { _ = try await control.reply(to: request) } catch {
                    state.withLock { $0.failures.append("a fault wasn't applied: \(error)") }
                }
                for line in disruptions.news(since: told, roster) { tell(line, second) }
                told = disruptions
            }
        } while (try? await Task.sleep(for: Self.pollInterval)) != nil
        await ordered
    }

    /// Follows the cues that are due, and sorts the engine's actions.
    private func takeChanges(at now: Double) -> [(second: Double, disruptions: [Disruption])] {
        state.withLock { state in
            var changes: [(second: Double, disruptions: [Disruption])] = []
            while true {
                for action in state.play.takeActions() {
                    switch action {
                    case .schedule(let cue, let at): state.agenda.add(cue, at: at)
                    case .disrupt(let disruptions, _): changes.append((now, disruptions))
                    case .order(let order): state.orders.append(order)
                    case .endLoad: users?.endLoad()
                    }
                }
                guard let (second, cue) = state.agenda.next(until: now) else { return changes }
                let before = state.play.disruptions
                let running = (0..<state.play.record.nodes).map { !before.fault(of: $0).life.isDown }
                state.play.follow(cue, at: second, running: running)
            }
        }
    }

    private func carryOutOrders() async {
        while (try? await Task.sleep(for: Self.pollInterval)) != nil {
            for order in state.withLock({ exchange(&$0.orders, with: []) }) where !Task.isCancelled {
                var refusal: String?
                do { try await crew.perform(order) } catch { refusal = "\(error)" }
                withPlay { $0.complete(order.id, refusal: refusal) }
            }
        }
    }
}
