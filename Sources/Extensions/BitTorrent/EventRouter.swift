import StarlingBencode
import StarlingDHT
import StarlingTorrent
import Synchronization

/// Passes the events of a `ContentProtocol` from the node's event loop to the tasks that wait for them.
final class EventRouter: Sendable {
    /// The subject of an event.
    enum Subject: Hashable {
        case ports
        case shutdown
        case torrent(Hash20)
        case request(UInt64)
    }

    private struct State {
        var subscribers: [Subject: [UInt64: AsyncStream<ContentEvent>.Continuation]] = [:]
        var lastNumber: UInt64 = 0
        var tasks: [Subject: [Task<Void, Never>]] = [:]
        var statuses: [Hash20: TorrentStatus] = [:]
        var lastSearchWarning: ContinuousClock.Instant?
        var isFinished: Bool = false
    }

    private let state: Mutex<State> = Mutex(State())
    let warn: @Sendable (String) -> Void

    init(warn: @escaping @Sendable (String) -> Void) { self.warn = warn }

    func nextNumber() -> UInt64 {
        state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
    }

    func status(of infoHash: Hash20) -> TorrentStatus? { state.withLock { $0.statuses[infoHash] } }

    /// Returns the subject's further events. A torrent has at most a few a second.
    func subscribe(to subject: Subject) -> AsyncStream<ContentEvent> {
        let number: UInt64 = nextNumber()
        return AsyncStream(bufferingPolicy: .bufferingNewest(64)) { continuation in
            continuation.onTermination = { [weak self] _ in
                self?.state.withLock { state in
                    state.subscribers[subject]?[number] = nil
                    if state.subscribers[subject]?.isEmpty == true { state.subscribers[subject] = nil }
                }
            }
            let isFinished: Bool = state.withLock { state in
                state.subscribers[subject, default: [:]][number] = continuation
                return state.isFinished
            }
            if isFinished { continuation.finish() }
        }
    }

    /// Runs a task until its torrent is removed, or the node stops.
    func run(for subject: Subject, _ work: @escaping @Sendable () async -> Void) {
        state.withLock { if !$0.isFinished { $0.tasks[subject, default: []].append(Task { await work() }) } }
    }

    func route(_ event: ContentEvent) {
        switch event {
        case .torrent(.listening), .torrent(.bindFailed), .dht(.bound), .dht(.bindFailed): deliver(event, .ports)
        case .dht(.completed(let number, _)): deliver(event, .request(number))
        case .torrent(.status(let infoHash, let status)):
            state.withLock { $0.statuses[infoHash] = status }
            deliver(event, .torrent(infoHash))
        case .torrent(.metadataReceived(let metainfo)): deliver(event, .torrent(metainfo.infoHash))
        case .torrent(.completed(let infoHash)): deliver(event, .torrent(infoHash))
        case .torrent(.failed(let infoHash, let reason)):
            if !deliver(event, .torrent(infoHash)) { warn("torrent \(infoHash) is no longer shared: \(reason)") }
            forget(infoHash)
        case .torrent(.peerBanned(let infoHash, let peer, let reason)):
            warn("banned the peer \(peer) of torrent \(infoHash): \(reason)")
        case .torrent(.removedAll): deliver(event, .shutdown)
        case .torrent(.needsPeers), .peerSearchFailed(.notRunning): break
        case .peerSearchFailed(let error):
            let isDue: Bool = state.withLock { state in
                guard state.lastSearchWarning.map({ $0 + .seconds(300) <= .now }) ?? true else { return false }
                state.lastSearchWarning = .now
                return true
            }
            if isDue { warn("the DHT can't find or announce peers: \(error)") }
        }
    }

    /// Ends the subscriptions to a torrent that was removed.
    func forget(_ infoHash: Hash20) {
        state.withLock { $0.statuses[infoHash] = nil }
        for task in state.withLock({ $0.tasks.removeValue(forKey: .torrent(infoHash)) }) ?? [] { task.cancel() }
        for subscriber in subscribers(of: .torrent(infoHash)) { subscriber.finish() }
    }

    /// Ends all subscriptions, including later ones.
    func finish() {
        let subjects: [Subject] = state.withLock { state in
            state.isFinished = true
            return Array(state.subscribers.keys)
        }
        for task in state.withLock({ exchange(&$0.tasks, with: [:]) }).values.joined() { task.cancel() }
        for subscriber in subjects.flatMap(subscribers) { subscriber.finish() }
    }

    /// Returns whether any task waits for the event.
    @discardableResult
    private func deliver(_ event: ContentEvent, _ subject: Subject) -> Bool {
        let waiting: [AsyncStream<ContentEvent>.Continuation] = subscribers(of: subject)
        for subscriber in waiting { subscriber.yield(event) }
        return !waiting.isEmpty
    }

    private func subscribers(of subject: Subject) -> [AsyncStream<ContentEvent>.Continuation] {
        state.withLock { Array($0.subscribers[subject, default: [:]].values) }
    }
}
