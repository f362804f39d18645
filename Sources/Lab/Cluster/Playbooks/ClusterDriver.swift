import StarlingFaults
import StarlingLab
import StarlingSansIO
import Synchronization

/// Performs the actions of a `RunMachine` on a cluster, in real time.
///
/// A node action starts once the faults before it are in force. A fault waits for the earlier actions on running nodes, but only briefly,
/// because a node may not respond.
final class ClusterDriver: Sendable {
    private enum Order {
        case disrupt([Disruption])
        case perform(NodeAction)
    }

    private struct State {
        var machine: RunMachine
        var queue: ActionQueue<FaultSchedule.Event> = .init()
        /// Oldest first. The first one is being performed.
        var nodeActions: [NodeAction] = []
        var failures: [String] = []
    }

    private static let pollInterval: Duration = .milliseconds(20)
    private static let maxWaitForActions: Duration = .seconds(2)

    private let state: Mutex<State>
    private let nodeOperator: ProcessOperator
    private let users: PlaybookUsers?
    private let start: ContinuousClock.Instant
    private let tell: @Sendable (String, _ second: Double) -> Void

    /// - Parameter tell: reports that a fault has begun or ended.
    init(
        _ machine: RunMachine, _ nodeOperator: ProcessOperator, _ users: PlaybookUsers?, start: ContinuousClock.Instant,
        tell: @escaping @Sendable (String, Double) -> Void
    ) {
        state = Mutex(State(machine: machine))
        self.nodeOperator = nodeOperator
        self.users = users
        self.start = start
        self.tell = tell
    }

    /// The faults that the cluster has refused.
    var failures: [String] { state.withLock(\.failures) }

    func withMachine<Value: Sendable>(_ body: (inout RunMachine) -> Value) -> Value {
        state.withLock { body(&$0.machine) }
    }

    /// Runs until its task is cancelled.
    func run(_ control: ControlServer, _ roster: Roster) async {
        async let performed: Void = performNodeActions()
        var told = withMachine(\.disruptions)
        repeat {
            let second = (ContinuousClock.now - start).inSeconds
            for order in takeOrders(at: second) {
                switch order {
                case .perform(let nodeAction): state.withLock { $0.nodeActions.append(nodeAction) }
                case .disrupt(let disruptions):
                    await finishActions { told.fault(of: $0).life == .running }
                    await apply(disruptions, control)
                    for line in disruptions.news(since: told, roster) { tell(line, second) }
                    told = disruptions
                }
            }
        } while (try? await Task.sleep(for: Self.pollInterval)) != nil
        await performed
    }

    private func finishActions(on isRunning: (_ node: Int) -> Bool) async {
        let deadline = ContinuousClock.now + Self.maxWaitForActions
        while state.withLock(\.nodeActions).contains(where: { isRunning($0.node) }), .now < deadline {
            do { try await Task.sleep(for: Self.pollInterval) } catch { return }
        }
    }

    private func apply(_ disruptions: [Disruption], _ control: ControlServer) async {
        var request: ControlRequest = .init(.replace(disruptions))
        // A playbook can only wipe the chain that it has created.
        request.isForced = true
        do { _ = try await control.reply(to: request) } catch {
            state.withLock { $0.failures.append("a fault wasn't applied: \(error)") }
        }
    }

    /// Applies the fault events that are due, and returns the state machine's orders for the cluster, oldest first.
    private func takeOrders(at now: Double) -> [Order] {
        state.withLock { state in
            var orders: [Order] = []
            while true {
                for action in state.machine.takeActions() {
                    switch action {
                    case .schedule(let event, let at): state.queue.add(event, at: at)
                    case .disrupt(let disruptions, _): orders.append(.disrupt(disruptions))
                    case .perform(let nodeAction): orders.append(.perform(nodeAction))
                    case .endLoad: users?.endLoad()
                    }
                }
                guard let (second, event) = state.queue.next(until: now) else { return orders }
                let before = state.machine.disruptions
                let running = (0..<state.machine.record.nodes).map { !before.fault(of: $0).life.isDown }
                state.machine.follow(event, at: second, running: running)
            }
        }
    }

    private func performNodeActions() async {
        while (try? await Task.sleep(for: Self.pollInterval)) != nil {
            while !Task.isCancelled, let nodeAction = state.withLock(\.nodeActions.first) {
                var refusal: String?
                do { try await nodeOperator.perform(nodeAction) } catch { refusal = "\(error)" }
                state.withLock { $0.machine.complete($0.nodeActions.removeFirst().id, refusal: refusal) }
            }
        }
    }
}
