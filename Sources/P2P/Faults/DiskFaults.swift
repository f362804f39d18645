/// The fault probabilities of a simulated disk, per write.
///
///     let disk = SimulatedDisk(seed: 7)
///     try simulation.add(configuration, store: disk)
///     disk.faults = DiskFaults(failedWrite: 0.05, powerCut: 0.01)
public struct DiskFaults: Sendable, Hashable {
    /// The write throws `diskFull`, and changes nothing. The next one may succeed.
    public var failedWrite: Double
    /// This write and all later ones fail. The node exits, as `starling node` does, and restarts after `outage`.
    public var breakdown: Double
    /// The node loses power during the write, and restarts after `outage`. The disk keeps a random prefix of the unsynced
    /// batches, which include this one.
    public var powerCut: Double
    /// How long a node is down after `breakdown` or `powerCut`.
    public var outage: Duration

    public init(
        failedWrite: Double = 0, breakdown: Double = 0, powerCut: Double = 0, outage: Duration = .seconds(10)
    ) {
        self.failedWrite = failedWrite
        self.breakdown = breakdown
        self.powerCut = powerCut
        self.outage = outage
    }
}
