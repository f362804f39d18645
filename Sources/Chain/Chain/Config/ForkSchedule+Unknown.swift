extension ForkSchedule {
    /// The number or time of a fork that a node with this fork id knows and this schedule doesn't; nil if the fork id
    /// is known, or if it is that of another chain.
    ///
    /// A fork id has the checksum of all passed forks, and a checksum of 32 bits can be reversed: there is exactly one
    /// number below 2^32 by which a known checksum leads to the given one. Another chain's leads to a random number,
    /// which rarely lies between the last known fork and now.
    ///
    /// - Parameters:
    ///   - number: the number of this node's head.
    ///   - time: the time of this node's head.
    ///   - unixTime: the time of day in seconds.
    public func unknownFork(in remote: ForkID, number: UInt64, time: UInt64, unixTime: UInt64) -> UInt64? {
        let own = forkID(number: number, time: time)
        let sums = forkIDs.map(\.forkID.hash)
        if sums.drop(while: { $0 != own.hash }).contains(remote.hash) {
            // The same chain so far, which this node may still be syncing, and the other node expects a fork.
            return remote.next == 0 || forks.contains(remote.next) ? nil : remote.next
        }
        guard !sums.contains(remote.hash) else { return nil }
        let lastNumber = forks.last { $0 < Self.timestampThreshold } ?? 0
        let lastTime = max(Self.timestampThreshold, forks.last ?? 0)
        for sum in Set([own.hash, sums.last ?? own.hash]).sorted() {
            let fork = CRC32.number(from: sum, to: remote.hash)
            if fork > lastTime && fork <= unixTime || fork > lastNumber && fork <= number + 1 { return fork }
        }
        return nil
    }
}
