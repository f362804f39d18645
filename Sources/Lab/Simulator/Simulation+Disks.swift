import StarlingFaults
public import StarlingNodeCore
import StarlingSansIO

// Disk failures and power cuts.
extension Simulation {
    /// Cuts a node's power: its process dies, and its `SimulatedDisk` loses a random part of the last writes. `restart`
    /// starts it again.
    public func cutPower(of node: SimulatedNode) {
        crash(node)
        node.disk?.losePower()
    }

    /// The errors of nodes that failed to restart, by node index. The simulation retries after `DiskFaults.outage`.
    public var startFailures: [Int: NodeError] { outages.failures }

    /// Crashes the nodes that had a fatal disk failure or a power cut since the last event.
    func crashHaltedNodes() {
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

    /// Restarts a node and, like a service manager, retries after a delay if that fails.
    func restartOrRetry(_ node: SimulatedNode) {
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
    /// The nodes that had a fatal disk failure or a power cut since the last event.
    private var halted: [Int] = []
    var failures: [Int: NodeError] = [:]

    mutating func recordHalt(_ node: SimulatedNode) {
        if !halted.contains(node.index) { halted.append(node.index) }
    }

    mutating func takeHalted() -> [Int] {
        guard !halted.isEmpty else { return [] }
        defer { halted = [] }
        return halted
    }
}
