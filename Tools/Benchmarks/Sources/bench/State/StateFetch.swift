import StarlingBlocks
import StarlingDevP2P
import StarlingEthCrypto
import StarlingEthWire
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// Fetches a state as a node does, from a server in the same process, and takes the time of each part.
struct StateFetch {
    /// Nanoseconds of all threads, those of the database too.
    private(set) var serving = 0.0
    private(set) var storing = 0.0
    /// What was sent, if `isRecording`.
    private(set) var responses: [(request: SnapRequest, items: [UInt8])] = []

    /// - Throws: `BenchFailure` if the state isn't the source's at the end.
    init(from source: SourceState, into store: any KeyValueStore, isRecording: Bool = false) throws {
        let chain = ChainStore(store)
        let server = StateServer(ChainStore(source.store))
        let peer = Peer(
            connection: ConnectionID(rawValue: 1), id: NodeID(), publicKey: DevAccounts.key(0).publicKey,
            isInbound: false, clientID: "", endpoint: Endpoint(ip: .loopback, port: 1))
        var now = Instant(unixSeconds: 1_760_000_000)
        var scheduler = DownloadScheduler()
        var downloader = StateDownloader()
        scheduler.add(snap: peer)
        downloader.begin(now: now, &scheduler)
        downloader.follow(source.pivot, now: now, &scheduler)
        while true {
            let actions = downloader.takeActions()
            guard !actions.isEmpty else { throw BenchFailure.unexpected("the download stands still") }
            for action in actions {
                now = now + .milliseconds(1)
                switch action {
                case .send(.request(let id, let request), _):
                    let start = Clock.process
                    let response = try server.response(to: request, id: id, maxBytes: StateServer.maxBytes)
                    serving += Clock.process - start
                    guard case .response(let kind, _, let items) = response else { continue }
                    if isRecording { responses.append((request, items)) }
                    downloader.received(kind, requestID: id, items, from: peer, now: now, &scheduler)
                case .run(let task):
                    let start = Clock.process
                    let result = task.run(on: chain)
                    storing += Clock.process - start
                    downloader.taskCompleted(result, now: now, &scheduler)
                case .finished: return
                case .failed(let why): throw BenchFailure.unexpected(why)
                case .report(let offence, _): throw BenchFailure.unexpected("\(offence)")
                case .restarted(let why): throw BenchFailure.unexpected(why)
                case .send, .credit, .fetchLists: break
                }
            }
        }
    }
}
