package import Faults
import Links
package import NodeCore

// The faults that real clusters have too.
extension Simulation {
    /// Makes these the faults that are in force. Call it again after a node was added.
    ///
    /// - Throws: if a node can't start again.
    package func disrupt(_ disruptions: [Disruption]) throws(NodeError) {
        let hasEnded = network.disruptions.contains { !disruptions.contains($0) }
        network.disruptions = disruptions
        if hasEnded { releaseStreams() }
        for node in nodes { try set(disruptions.fault(of: node.index), of: node) }
    }

    private func set(_ fault: NodeFault, of node: SimulatedNode) throws(NodeError) {
        let (old, disk) = (node.fault, node.disk)
        node.fault = fault
        if fault.room != old.room { disk?.room = fault.room }
        if fault.drift != old.drift { setDrift(Int64(fault.drift), of: node) }
        if fault.life.isDown, fault.life > old.life {
            if node.isRunning { crash(node) }
            if fault.life == .powerless { disk?.losePower() }
            if fault.life == .wiped { disk?.erase(NodeCore.columns + node.hosts.flatMap(\.columns)) }
        } else if old.life.isDown, !fault.life.isDown, !node.isRunning {
            // With a full disk it may have to wait for room.
            if fault.room == nil { try restart(node) } else { start(node) }
        }
        guard !node.isPaused else { return }
        if fault.skew != old.skew || old.life == .paused { handle(.clockSet(offset: .seconds(fault.skew)), at: node) }
        guard old.life == .paused else { return }
        let missed = node.missed
        node.missed = []
        for (kind, moment) in missed { lane.happen(kind, to: node, at: moment) }
        releaseStreams()
    }
}
