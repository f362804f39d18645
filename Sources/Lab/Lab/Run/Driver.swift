package import StarlingEthNode
package import StarlingKeyValue
package import StarlingNodeCore
package import StarlingSansIO

/// What runs a playbook.
package enum Driver: Sendable {
    case simulator, processes
}

/// The log of a simulated node from its start to its crash, computed by the same code as in a process.
package protocol SimulatedLog: AnyObject {
    func report(_ event: NodeEvent, now: Instant)
    /// Runs the node's periodic checks, and returns the warnings since the last call.
    ///
    /// - Parameter second: the time since the start of the run.
    func takeWarnings(_ snapshot: NodeSnapshot, now: Instant, second: Int) -> [String]
}

extension Scenario {
    /// Creates a log from the node's index, configurations and store.
    package typealias LogFactory =
        @Sendable (Int, NodeConfiguration, EthConfiguration, any KeyValueStore) -> any SimulatedLog

    /// The kinds of all faults, including those of steps.
    package var faultKinds: Set<Fault.Kind> { Set((faults + steps.compactMap(\.fault)).map(\.kind)) }
    package var hasDiskFaults: Bool { !faultKinds.isDisjoint(with: [.disk, .writes]) }
    /// Whether simulated disks must keep track of their unsynced writes.
    package var mayLosePower: Bool { !faults.isEmpty || faultKinds.contains(.power) }
}
