import StarlingDevP2P
import StarlingEthWire
import StarlingSansIO
import StarlingStorage

/// Checks that a peer serves the state of a block, before the node discards its own state for it.
///
///     idle -- ask --> asking -- accounts with a proof --> offered
///
/// Sans-IO, like `StateDownloader`. The accounts themselves aren't used.
package struct StateInquiry: Sendable {
    /// An action for the owner to perform, in order.
    enum Action: Sendable {
        case send(SnapMessage, to: Peer)
        /// Run the check on a worker thread, then call `checked`.
        case check(Check)
        case report(Offence, by: Peer)
        /// The node's own state can't be read, with the reason.
        case failed(String)
    }

    /// A check of a response.
    struct Check: Sendable {
        let items: [UInt8]
        let content: StateRequest
        let request: DownloadRequest

        func run(on chain: ChainStore) -> Result {
            var check = StateCheck(items, content, since: content.pivot.block, chain)
            do throws(StateError) {
                try check.run()
                return Result(verdict: .success(check.verdict), pivot: content.pivot, request: request)
            } catch {
                return Result(verdict: .failure(error), pivot: content.pivot, request: request)
            }
        }
    }

    package struct Result: Sendable {
        let verdict: Swift.Result<StateCheck.Verdict, StateError>
        let pivot: StatePivot
        let request: DownloadRequest
    }

    private static let diskPause: Duration = .seconds(30)

    /// The block whose state is asked for; nil if none is.
    private(set) var pivot: StatePivot?
    /// Whether a peer has proved that it has this state.
    private(set) var isOffered = false
    /// The ID of the request that is awaited or being checked.
    private var holder: UInt64?
    /// When to resume after a disk error.
    private(set) var resumesAt: Instant?
    private var outbox = Outbox<Action>()

    /// Removes and returns the actions since the last call, in order.
    mutating func takeActions() -> [Action] { outbox.drain() }

    /// Sets the block whose state to ask for.
    mutating func ask(for pivot: StatePivot, now: Instant, _ scheduler: inout DownloadScheduler) {
        guard pivot != self.pivot else { return }
        stop()
        self.pivot = pivot
        scheduler.resume(.stateProof, after: .empty)
        proceed(now, &scheduler)
    }

    /// Stops the inquiry.
    mutating func stop() {
        pivot = nil
        isOffered = false
        holder = nil
    }

    /// Handles a response.
    mutating func received(
        _ id: SnapMessageID, requestID: UInt64, _ items: [UInt8], from peer: Peer, now: Instant,
        _ scheduler: inout DownloadScheduler
    ) {
        defer { proceed(now, &scheduler) }
        guard let request = accept(requestID, from: peer, bytes: items.count, now, &scheduler),
            case .state(let content, _) = request.content
        else { return }
        if let offence = content.offence(in: id, bytes: items.count) {
            return reject(request, as: offence, now, &scheduler)
        }
        outbox.append(.check(Check(items: items, content: content, request: request)))
    }

    mutating func checked(_ result: Result, now: Instant, _ scheduler: inout DownloadScheduler) {
        switch result.verdict {
        case .success(.valid), .success(.short):
            if result.pivot == pivot { isOffered = true }
            scheduler.finish(result.request, .delivered(bytes: 0, share: 1))
        case .success(.absent): reject(result.request, as: nil, now, &scheduler)
        case .success(.invalid): reject(result.request, as: .invalidResponse, now, &scheduler)
        // No peer is at fault.
        case .failure(let error):
            scheduler.finish(result.request, .surplus)
            reopen(result.request, now, &scheduler)
            resumesAt = now + Self.diskPause
            outbox.append(.failed("a peer's state can't be checked: \(error)"))
        }
        proceed(now, &scheduler)
    }

    mutating func proceed(_ now: Instant, _ scheduler: inout DownloadScheduler) {
        releaseEnded(.stateProof, now, &scheduler)
        if resumesAt ?? .distantFuture <= now { resumesAt = nil }
        if pivot == nil || isOffered || resumesAt != nil {
            scheduler.setIdle(.stateProof, now: now)
        } else {
            assign(.stateProof, now, &scheduler)
        }
    }
}

extension StateInquiry: Downloader {
    mutating func request(_ offer: DownloadOffer, _ now: Instant, _ scheduler: inout DownloadScheduler) -> Bool {
        guard let pivot, offer.isFor(holder) else { return false }
        let request = StateRequest(content: .accounts(.all), pivot: pivot, isHealing: false, bytes: 1_024)
        guard let message = request.message else { return false }
        let id = scheduler.ask(offer, for: .state(request, job: 0), now: now)
        holder = id
        outbox.append(.send(.request(id: id, message), to: offer.peer))
        return true
    }

    mutating func release(_ request: DownloadRequest, _ now: Instant, _ scheduler: inout DownloadScheduler) {
        if holder == request.id { holder = nil }
    }

    mutating func claim(_ request: DownloadRequest) {
        if holder == nil, case .state(let content, _) = request.content, content.pivot == pivot { holder = request.id }
    }

    mutating func report(_ offence: Offence, by peer: Peer) { outbox.append(.report(offence, by: peer)) }
}
