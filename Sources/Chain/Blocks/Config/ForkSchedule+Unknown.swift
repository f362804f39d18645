extension ForkSchedule {
    /// Returns the block number or time of a fork that a remote node knows and this schedule lacks; nil if its fork id
    /// is known, or belongs to another chain.
    ///
    /// A fork id has a CRC-32 of all passed forks, which can be inverted: exactly one number below 2^32 turns a known
    /// checksum into the remote one. For another chain that number is random, and rarely lies between the last known
    /// fork and now.
    ///
    /// - Parameters:
    ///   - number: the number of this node's head.
    ///   - time: the time of this node's head.
    ///   - unixTime: the current time, in seconds since the Unix epoch.
    package func unknownFork(in remote: ForkID, number: UInt64, time: UInt64, unixTime: UInt64) -> UInt64? {
        let own = forkID(number: number, time: time)
        let sums = forkIDs.map(\.forkID.hash)
        if sums.drop(while: { $0 != own.hash }).contains(remote.hash) {
            // The remote node is on this chain, possibly ahead of this node. Only its next fork can be unknown.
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
