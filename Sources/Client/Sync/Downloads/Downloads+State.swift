package import StarlingBlocks
package import StarlingDevP2P
package import StarlingSansIO

// Performs the state work of a `SyncPlan`: chooses the pivot, asks whether peers serve its state, and downloads it.
extension Downloads {
    /// The time between two disconnections for the sake of snap/1.
    private static let downgradeInterval: Duration = .seconds(10)
    /// How long such a peer may take to reconnect.
    private static let returnTime: Duration = .seconds(120)

    /// Whether any peer shares `snap`, and no state is being downloaded.
    package var couldDownloadState: Bool { !state.isActive && scheduler.hasStatePeers }

    /// As `StateDownloader.since`.
    package var stateSince: BlockID? { state.since }

    /// The pivot of the download or the inquiry; nil if there is none.
    package var pivot: StatePivot? { state.isActive ? state.pivot : inquiry.pivot }

    /// As `StateDownloader.begin`.
    package mutating func beginState(keepsState: Bool, now: Instant) {
        state.begin(keepsState: keepsState, now: now, &scheduler)
    }

    /// Ends the state download, unless a task is running. Returns whether it has ended.
    package mutating func stopState() -> Bool { state.stop(&scheduler) }

    /// Returns the number of the next pivot, for the download or the inquiry; nil for no change. Then call `pivotChosen`.
    ///
    /// - Parameter inquires: whether the plan asks for proof that peers serve a state. The others are as for `PivotChoice.next`.
    package mutating func nextPivot(inquires: Bool, head: UInt64, target: UInt64, age: Duration) -> UInt64? {
        if inquiry.pivot != nil, state.isActive || !inquires { inquiry.stop() }
        guard state.isActive || inquires else { return nil }
        let current = pivot?.block.number
        return pivots.next(after: current, head: head, target: target, age: state.isActive ? age : .zero)
    }

    /// - Parameter pivot: nil if the chain has no such block any more.
    package mutating func pivotChosen(_ pivot: StatePivot?, now: Instant) {
        pivots.chosen()
        guard let pivot else { return }
        if state.isActive {
            state.follow(pivot, now: now, &scheduler)
        } else {
            inquiry.ask(for: pivot, now: now, &scheduler)
        }
    }

    /// Records a reorg or rewind that has removed all canonical blocks above this number.
    package mutating func chainReturned(to number: UInt64) {
        let current = pivot?.block.number
        pivots.chainReturned(to: number, current: current)
    }

    /// Whether a peer supports `snap`, and hasn't failed to serve the wanted state. While a state is needed, peers for
    /// which this is false may be replaced.
    package func mayServeState(_ connection: ConnectionID) -> Bool {
        scheduler.mayServeState(connection) && (state.isActive || inquiry.pivot == nil || inquiry.isOffered)
    }

    // MARK: Trie nodes

    /// The capability that new connections must not agree on: snap/2, while a peer that was disconnected for the sake of snap/1
    /// may come back.
    package func withheldCapability(now: Instant) -> CapabilityName? {
        state.needsTrieNodes && now < nextDowngradeAt + Self.returnTime ? SnapSessions.name : nil
    }

    /// A peer that would serve trie nodes after a reconnection; nil if they aren't needed, or another peer serves them well.
    /// Outbound peers come first, because they can be dialed again.
    private var downgradeCandidate: Peer? {
        guard state.needsTrieNodes else { return nil }
        let records = scheduler.peers.values
        guard !records.contains(where: { $0.snap?.hasTrieNodes == true && $0[.state].isPrompt }) else { return nil }
        let older = CapabilityName("snap", version: 1)
        return records.compactMap(\.snap).filter { !$0.hasTrieNodes && $0.traits.offered.contains(older) }
            .min { ($0.isInbound ? 1 : 0, $0.connection) < ($1.isInbound ? 1 : 0, $1.connection) }
    }

    var downgradeDeadline: Instant? { downgradeCandidate.map { _ in nextDowngradeAt } }

    /// Returns a peer to disconnect now, so that it comes back with snap/1.
    mutating func nextDowngrade(now: Instant) -> Peer? {
        guard nextDowngradeAt <= now, let peer = downgradeCandidate else { return nil }
        nextDowngradeAt = now + Self.downgradeInterval
        return peer
    }
}
