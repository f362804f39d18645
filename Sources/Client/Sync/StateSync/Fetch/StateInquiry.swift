package import DevP2P
package import EthWire
package import SansIO
package import Storage

/// Checks that a peer serves the state of a block, before the node discards its own state for it.
///
///     idle -- ask --> asking, one peer after the other -- accounts with a proof --> offered
///
/// Sans-IO, like `StateDownloader`. The accounts themselves aren't used.
package struct StateInquiry: Sendable {
    /// An action for the owner to perform, in order.
    package enum Action: Sendable {
        case send(SnapMessage, to: Peer)
        /// Run the check on a worker thread, then call `checked`.
        case check(Check)
        case report(Offence, by: Peer)
    }

    /// A check of a response.
    package struct Check: Sendable {
        let items: [UInt8]
        let request: StateRequest
        let peer: Peer

        package func run(on chain: ChainStore) -> Result {
            var check = StateCheck(items, request, since: request.pivot.block, chain)
            do throws(StateError) {
                try check.run()
                return Result(verdict: check.verdict, request: request, peer: peer)
            } catch {
                return Result(verdict: .absent, request: request, peer: peer)
            }
        }
    }

    package struct Result: Sendable {
        let verdict: StateCheck.Verdict
        let request: StateRequest
        let peer: Peer
    }

    private static let timeout = Duration.seconds(5)
    /// The pause after all peers have been asked.
    private static let pause = Duration.seconds(10)

    /// The block whose state is asked for; nil if none is.
    package private(set) var pivot: StatePivot?
    /// Whether a peer has proved that it has this state.
    package private(set) var isOffered = false
    private var peers: [Peer] = []
    /// The peers that weren't asked yet.
    private var next: [Peer] = []
    var requests = RequestTable<StateRequest>(maxPerPeer: 1, maxCount: 16)
    private var pausedUntil: Instant?
    private var outbox = Outbox<Action>()

    package init() {}

    /// Removes and returns the actions since the last call, in order.
    package mutating func takeActions() -> [Action] { outbox.drain() }

    /// When to call `deadlineReached` next; nil for never.
    package var deadline: Instant? {
        guard pivot != nil, !isOffered else { return nil }
        return requests.deadline ?? pausedUntil
    }

    /// Sets the block whose state to ask for.
    package mutating func ask(for pivot: StatePivot, now: Instant) {
        guard pivot != self.pivot else { return }
        (self.pivot, isOffered, next, pausedUntil) = (pivot, false, peers, nil)
        proceed(now)
    }

    /// Stops the inquiry.
    package mutating func stop() { (pivot, isOffered, pausedUntil) = (nil, false, nil) }

    package mutating func peerJoined(_ peer: Peer, now: Instant) {
        peers.append(peer)
        next.append(peer)
        proceed(now)
    }

    package mutating func peerLeft(_ peer: Peer, now: Instant) {
        peers.removeAll { $0 == peer }
        next.removeAll { $0 == peer }
        _ = requests.removeAll(of: peer)
        proceed(now)
    }

    /// Handles a response.
    package mutating func received(
        _ id: SnapMessageID, requestID: UInt64, _ items: [UInt8], from peer: Peer, now: Instant
    ) {
        switch requests.answer(requestID, from: peer) {
        case .late: break
        case .unsolicited: outbox.append(.report(.unsolicitedResponse, by: peer))
        case .expected where items.count > StateRequest.maxResponseBytes:
            outbox.append(.report(.uselessResponse, by: peer))
        case .expected(let request):
            if id == .accountRange {
                outbox.append(.check(Check(items: items, request: request, peer: peer)))
            } else {
                outbox.append(.report(.protocolBreach, by: peer))
            }
        }
        proceed(now)
    }

    package mutating func checked(_ result: Result, now: Instant) {
        switch result.verdict {
        case .valid: if result.request.pivot == pivot { isOffered = true }
        case .absent: break
        case .invalid: outbox.append(.report(.invalidResponse, by: result.peer))
        }
        proceed(now)
    }

    package mutating func deadlineReached(now: Instant) {
        while let failed = requests.popTimedOut(now: now) {
            guard let peer = peers.first(where: { $0.connection == failed.connection }) else { continue }
            outbox.append(.report(.requestTimeout, by: peer))
        }
        if let moment = pausedUntil, moment <= now { (pausedUntil, next) = (nil, peers) }
        proceed(now)
    }

    private mutating func proceed(_ now: Instant) {
        guard let pivot, !isOffered, requests.isEmpty, !peers.isEmpty else { return }
        guard !next.isEmpty else {
            pausedUntil = pausedUntil ?? now + Self.pause
            return
        }
        let peer = next.removeFirst()
        let request = StateRequest(
            content: .accounts(.all), pivot: pivot, isHealing: false, bytes: 1_024, sentAt: now)
        guard let message = request.message,
            let id = requests.add(request, to: peer, timeout: peer.timeout(Self.timeout), now: now)
        else { return }
        outbox.append(.send(.request(id: id, message), to: peer))
    }
}
