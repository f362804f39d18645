import StarlingFaults
import StarlingPrimitives

/// The state of a run that its steps change, and that its checks take into account.
struct RunState: Sendable {
    let roster: Roster
    /// The address of each node's validator key.
    let validatorAddresses: [Address?]
    var faultSchedule: FaultSchedule
    var submitter: Submitter
    var actions: [RunMachine.Action] = []

    /// The last poll, and its time.
    var survey: Survey = .init()
    var now: Double = 0
    /// The highest block of any poll.
    var highest: UInt64 = 0
    /// The number of seconds for which a block has been due without one being produced.
    var stalledSeconds: Int = 0

    /// The nodes that misbehave, or have done so. Nothing is expected of them.
    var faulty: Set<Int> = []
    /// The chain height at which each node was restored. The node can't know that it is up to date until it sees a later
    /// block.
    var restoredAt: [Int: UInt64] = [:]
    /// The restored validators, until all nodes have met on one chain.
    var rejoining: Set<Int> = []
    /// Whether a fault, a restore or a ban has disturbed the network.
    var hadFault: Bool = false
    /// The number of `submit` steps that have begun and not ended.
    var runningSubmissions: Int = 0
    /// The options of the nodes that a step has changed.
    var options: [Int: MemberOptions] = [:]

    /// The results of the completed node actions that no step has read: nil for success, otherwise the reason.
    var results: [Int: String?] = [:]
    var nodeActionCount: Int = 0

    /// The playbook as it has happened so far.
    var scenario: Scenario { faultSchedule.scenario }

    /// Whether blocks come without a step's transactions.
    var makesBlocks: Bool { scenario.emptyPeriod ?? 0 == 0 || scenario.load?.until ?? 0 > now }

    /// Clears `rejoining` if those nodes run, no partition separates any, and all have nearly the same head.
    mutating func noteRejoined() {
        guard !rejoining.isEmpty, rejoining.isSubset(of: survey.readings.keys), survey.lowest + 1 >= survey.highest,
            !faultSchedule.disruptions.contains(where: { $0.effect == .partition || $0.effect == .isolate }),
            Condition.agree(nil).finding(in: survey, base: .init(), roster).holds == true
        else { return }
        rejoining = []
    }

    func isDown(_ node: Int) -> Bool { faultSchedule.disruptions.fault(of: node).life.isDown }

    /// Whether these nodes run and reach a quorum, so that a step which depends on them must make progress.
    func reachQuorum(_ nodes: Set<Int>) -> Bool {
        survey.connected.map(nodes.isSubset)
            ?? (faultSchedule.disruptions.isEmpty && nodes.isSubset(of: survey.readings.keys))
    }

    /// Requests a node action from the driver, and returns its ID.
    mutating func request(_ operation: NodeAction.Operation, at node: Int) -> Int {
        nodeActionCount += 1
        actions.append(.perform(NodeAction(id: nodeActionCount, node: node, operation: operation)))
        return nodeActionCount
    }

    /// Passes the faults to the driver after a step has changed them.
    mutating func faultsChanged() {
        faultSchedule.settle(at: now)
        actions.append(.disrupt(faultSchedule.disruptions, restartsAll: false))
    }

    mutating func endLoad() {
        faultSchedule.scenario.load?.until = now
        actions.append(.endLoad)
    }
}
