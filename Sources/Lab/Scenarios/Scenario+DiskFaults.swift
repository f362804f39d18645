import StarlingFaults
package import StarlingLab

extension Scenario {
    /// Lets half of the disks fail at random, until `healAt` or a minute before the end.
    ///
    /// - Parameter share: the share of the writes that fail. A tenth as many crash the node, half of these by a power
    ///   cut.
    package mutating func addDiskFaults(_ share: Double) {
        let end = healAt ?? max(startWithin, seconds - 60)
        healAt = end
        var fault = Fault(kind: .writes, at: min(end, startWithin + 5), lasts: nil, share: 0.5)
        fault.away = 10
        fault.writes = DiskFaults(failedWrite: share, breakdown: share / 20, powerCut: share / 20)
        faults.append(fault)
    }
}
