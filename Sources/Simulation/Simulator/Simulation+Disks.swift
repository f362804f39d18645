import Faults
import KeyValue
public import NodeCore
import SansIO

// Nodes whose disks fail.
extension Simulation {
    /// Cuts a node's power: its process dies, and its `SimulatedDisk` loses a random part of the last writes. `restart`
    /// starts it again.
    public func cutPower(of node: SimulatedNode) {
        crash(node)
        node.disk?.losePower()
    }

    /// Why each node that is down couldn't start again, by its index. The simulation tries again after a while.
    public var startFailures: [Int: NodeError] { outages.failures }

    /// Ends the processes of nodes whose disks have failed for good, or that have lost power, since the last event.
    func endHalted() {
        for index in outages.takeHalted() {
            let node = nodes[index]
            guard node.isRunning, let disk = node.disk, let halt = disk.halt else { continue }
            switch halt {
            case .breakdown: crash(node)
            case .powerCut: cutPower(of: node)
            }
            scheduleStart(of: node, disk)
        }
    }

    private func scheduleStart(of node: SimulatedNode, _ disk: SimulatedDisk) {
        lane.schedule(.start, at: now + disk.faults.outage, node)
    }

    /// Starts a node again, as a service manager does: after a failure, once more after a while.
    func start(_ node: SimulatedNode) {
        guard !node.isRunning, !node.fault.life.isDown, let disk = node.disk else { return }
        do throws(NodeError) {
            try restart(node)
        } catch {
            outages.failures[node.index] = error
            if disk.halt == .powerCut { disk.losePower() }
            scheduleStart(of: node, disk)
        }
    }
}

/// The nodes that are down because of their disks.
struct Outages {
    /// The nodes whose disks have ended them since the last event.
    private var halted: [Int] = []
    var failures: [Int: NodeError] = [:]

    mutating func note(_ node: SimulatedNode) {
        if !halted.contains(node.index) { halted.append(node.index) }
    }

    mutating func takeHalted() -> [Int] {
        guard !halted.isEmpty else { return [] }
        defer { halted = [] }
        return halted
    }
}
