package import StarlingFaults
package import StarlingNodeCore
package import StarlingSansIO
import StarlingVirtualNetwork

// The fault model that the simulator shares with clusters.
extension Simulation {
    /// Replaces the active faults. Call it again after adding a node.
    ///
    /// - Throws: if a node fails to restart.
    package func disrupt(_ disruptions: [Disruption]) throws(NodeError) {
        let hasEnded = network.disruptions.contains { !disruptions.contains($0) }
        network.disruptions = disruptions
        if hasEnded { releaseStreams() }
        for node in nodes {
            var fault = disruptions.fault(of: node.index)
            fault.skew += clockOffset.inSeconds
            try set(fault, of: node)
        }
    }

    /// The time on a wall clock without a fault.
    package var unixTime: Instant { now + clockOffset }

    /// Sets the wall clocks of all nodes forward.
    package func advanceClocks(by duration: Duration) throws(NodeError) {
        clockOffset += duration
        try disrupt(network.disruptions)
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
            // With a full disk, the restart may fail until space is freed.
            if fault.room == nil { try restart(node) } else { restartOrRetry(node) }
        }
        guard !node.isPaused else { return }
        if fault.skew != old.skew || old.life == .paused { handle(.clockSet(offset: .seconds(fault.skew)), at: node) }
        guard old.life == .paused else { return }
        // Bytes that were crossing the downlink when the pause began precede those that reached the link later.
        let deferredInputs =
            node.deferredInputs.filter(\.kind.isPastLink) + node.deferredInputs.filter { !$0.kind.isPastLink }
        node.deferredInputs = []
        for (kind, moment) in deferredInputs { lane.dispatch(kind, to: node, at: moment) }
        releaseStreams()
    }
}

extension ScheduledInput.Kind {
    fileprivate var isPastLink: Bool { if case .bytes(_, _, _, let isPastLink) = self { isPastLink } else { false } }
}
