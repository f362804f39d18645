import StarlingBlocks
import StarlingNodeRecord
import StarlingPrimitives
import StarlingStorage

/// A fork of this chain that other nodes advertise and this node's configuration lacks: the binary or its genesis file
/// is out of date.
public struct UnknownFork: Hashable, Sendable {
    /// The fork id that the nodes announce, as in EIP-2124.
    public let forkID: String
    /// The time of the fork in seconds since the Unix epoch, or the number of its block.
    public let activation: UInt64
    /// Whether the nodes have already activated the fork, rather than only scheduled it.
    public let isActive: Bool
    /// The number of address ranges (/16 of IPv4, /32 of IPv6) with such nodes.
    public let ranges: Int

    /// An activation above this value is a timestamp rather than a block number. It is the time of mainnet's launch.
    static let timeThreshold: UInt64 = 1_438_269_973
}

/// Compares other nodes' fork IDs with the local fork schedule. Each address range has one vote: its latest fork ID.
///
/// The result only triggers a warning, and never affects a peer's score.
struct ForkWatch: Sendable {
    /// The minimum number of address ranges that must agree on a fork. They must also be at least as many as the ranges
    /// that share this node's schedule, because some other chains' fork IDs look like this chain's after a fork.
    static let minRanges = 3
    private static let maxVotes = 512

    /// An address range, or a single host in a local network.
    private enum Voter: Hashable, Sendable {
        case range(NetworkGroup)
        case host(IPAddress)
    }

    /// Where a fork ID comes from.
    enum Source: Sendable {
        /// A node record, which may be of any chain.
        case record
        /// A Status with this chain's genesis hash.
        case status
        /// Such a Status from a static or trusted peer, whose vote counts without reaching `minRanges`.
        case configuredPeer
    }

    private enum Claim: Hashable, Sendable {
        case sameForks
        case fork(activation: UInt64)
        /// Several unknown forks, or a moved one: a checksum doesn't reveal their times.
        case otherForks
    }

    private struct Vote: Sendable {
        let voter: Voter
        let source: Source
        let forkID: ForkID
        let claim: Claim
    }

    /// The oldest first.
    private var votes: [Vote] = []
    /// The differing schedule that the most ranges announce; nil if none has enough votes.
    private var leader: (vote: Vote, ranges: Int)?

    /// Returns the unknown fork that the most ranges announce; nil if none has enough votes.
    func unknownFork(head: UInt64, unixTime: UInt64) -> UnknownFork? {
        guard let leader, case .fork(let activation) = leader.vote.claim else { return nil }
        let isDue = activation <= (activation > UnknownFork.timeThreshold ? unixTime : head)
        return UnknownFork(
            forkID: leader.vote.forkID.description, activation: activation,
            isActive: isDue || leader.vote.forkID.next != activation, ranges: leader.ranges)
    }

    /// The fork ID that other nodes of this chain announce, if none of them has this node's schedule and no single fork
    /// explains the difference.
    var unexplainedForkID: ForkID? { leader.flatMap { $0.vote.claim == .otherForks ? $0.vote.forkID : nil } }

    /// Records the fork ID in a node's ENR, if there is one.
    mutating func record(_ contact: NodeContact, _ chain: EthView, unixTime: UInt64) {
        guard let forkID = contact.record.flatMap(ForkFilter.forkID) else { return }
        record(forkID, by: contact.ip, chain, unixTime: unixTime)
    }

    /// Records a node's fork ID.
    ///
    /// - Complexity: O(votes), some hundreds.
    mutating func record(
        _ forkID: ForkID, by ip: IPAddress, from source: Source = .record, _ chain: EthView, unixTime: UInt64
    ) {
        guard let claim = Self.claim(of: forkID, from: source, chain, unixTime: unixTime) else { return }
        let voter = ip.isLAN ? Voter.host(ip) : .range(NetworkGroup(ip))
        let previous = votes.firstIndex { $0.voter == voter }.map { votes.remove(at: $0) }
        let isConfirmed = previous?.claim == claim && previous?.source == .configuredPeer
        if votes.count == Self.maxVotes { votes.removeFirst() }
        votes.append(Vote(voter: voter, source: isConfirmed ? .configuredPeer : source, forkID: forkID, claim: claim))
        tallyVotes()
    }

    private static func claim(of forkID: ForkID, from source: Source, _ chain: EthView, unixTime: UInt64) -> Claim? {
        let head = chain.head
        let fork = chain.forks.unknownFork(in: forkID, number: head.number, time: head.timestamp, unixTime: unixTime)
        if let fork { return .fork(activation: fork) }
        switch chain.forks.validate(remote: forkID, number: head.number, time: head.timestamp) {
        case .compatible:
            // A node that is still syncing toward a past fork reveals nothing about later forks.
            let isSyncing = forkID.next > UnknownFork.timeThreshold && forkID.next <= unixTime
            return isSyncing ? nil : .sameForks
        case .localIncompatibleOrStale: return source == .record ? nil : .otherForks
        case .remoteStale: return nil
        }
    }

    private mutating func tallyVotes() {
        leader = nil
        var ranges: [Claim: Int] = [:]
        for vote in votes where vote.claim != .sameForks { ranges[vote.claim, default: 0] += 1 }
        let agreeing = votes.count { $0.claim == .sameForks }
        for vote in votes {
            guard let count = ranges[vote.claim], count >= Self.minRanges || vote.source == .configuredPeer,
                vote.claim == .otherForks ? agreeing == 0 : count >= agreeing, count >= leader?.ranges ?? 0
            else { continue }
            leader = (vote, count)
        }
    }
}
