import Chain
import NodeRecord
import Primitives
import Storage

/// A fork of this chain that other nodes advertise and this node's configuration lacks: the binary or its genesis file
/// is out of date.
public struct UnknownFork: Hashable, Sendable {
    /// The fork id that the nodes announce, as in EIP-2124.
    public let forkID: String
    /// The time of the fork in seconds since the Unix epoch, or the number of its block.
    public let activation: UInt64
    /// Whether the nodes have passed the fork, and not just expect it.
    public let isActive: Bool
    /// The number of address ranges (/16 of IPv4, /32 of IPv6) with such nodes.
    public let ranges: Int

    /// Above this an activation is a time: block numbers don't reach it.
    static let timeThreshold: UInt64 = 1_438_269_973

    package init(forkID: String, activation: UInt64, isActive: Bool, ranges: Int) {
        self.forkID = forkID
        self.activation = activation
        self.isActive = isActive
        self.ranges = ranges
    }
}

/// Compares other nodes' fork IDs with the local fork schedule. Each address range has one vote: its latest fork ID.
///
/// The result only triggers a warning, and never affects a peer's score.
struct ForkWatch: Sendable {
    /// The minimum number of ranges that must agree. They must also be as many as those with the same forks as this
    /// node: the fork ids of some other chains look like those of this one after a fork.
    static let minRanges = 3
    private static let maxVotes = 512

    /// In a local network each address counts.
    private enum Voter: Hashable, Sendable {
        case range(NetworkGroup)
        case host(IPAddress)
    }

    private struct Vote: Sendable {
        let voter: Voter
        let forkID: ForkID
        /// Nil for a node with the same forks.
        let activation: UInt64?
        let isActive: Bool
    }

    /// The oldest first.
    private var votes: [Vote] = []
    /// The fork that most ranges know; nil if there are too few.
    private(set) var unknownFork: UnknownFork?

    /// Records the fork ID in a node's ENR, if there is one.
    mutating func record(_ contact: NodeContact, _ chain: EthView, unixTime: UInt64) {
        guard let forkID = contact.record.flatMap(ForkFilter.forkID) else { return }
        record(forkID, by: contact.ip, chain, unixTime: unixTime)
    }

    /// Records a node's fork ID.
    ///
    /// - Complexity: O(votes), some hundreds.
    mutating func record(_ forkID: ForkID, by ip: IPAddress, _ chain: EthView, unixTime: UInt64) {
        let head = chain.head
        let activation = chain.forks.unknownFork(
            in: forkID, number: head.number, time: head.timestamp, unixTime: unixTime)
        let isCompatible =
            chain.forks.validate(remote: forkID, number: head.number, time: head.timestamp) == .compatible
        guard activation != nil || isCompatible else { return }
        let voter = ip.isLAN ? Voter.host(ip) : .range(NetworkGroup(ip))
        votes.removeAll { $0.voter == voter }
        if votes.count == Self.maxVotes { votes.removeFirst() }
        let isActive = forkID.hash != chain.forkID.hash || activation.map { $0 <= unixTime } ?? false
        votes.append(Vote(voter: voter, forkID: forkID, activation: activation, isActive: isActive))
        tallyVotes()
    }

    private mutating func tallyVotes() {
        var ranges: [UInt64: Int] = [:]
        var best: (vote: Vote, activation: UInt64, count: Int)?
        for vote in votes {
            guard let activation = vote.activation else { continue }
            let count = ranges[activation, default: 0] + 1
            ranges[activation] = count
            if count > best?.count ?? 0 { best = (vote, activation, count) }
        }
        let agreeing = votes.count { $0.activation == nil }
        unknownFork = best.flatMap { best in
            guard best.count >= Self.minRanges, best.count >= agreeing else { return nil }
            return UnknownFork(
                forkID: best.vote.forkID.description, activation: best.activation, isActive: best.vote.isActive,
                ranges: best.count)
        }
    }
}
