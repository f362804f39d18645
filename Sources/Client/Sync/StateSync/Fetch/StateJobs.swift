import StarlingDevP2P

/// The parts of the state that peers were asked for. Several may be asked for the same job, and the first valid response ends it.
struct StateJobs: Sendable {
    typealias Response = (items: [UInt8], request: DownloadRequest)

    struct Job: Sendable {
        let id: UInt64
        let content: StateRequest.Content
        /// The pivot of its first request.
        let pivot: StatePivot
        /// The ID of the request that has it; nil while it is open to other peers.
        fileprivate var holder: UInt64?
        /// The responses to check, in order. The check of the first is running.
        fileprivate var responses: [Response] = []
    }

    /// Oldest first.
    private var jobs: [Job] = []
    private var lastID: UInt64 = 0

    var isEmpty: Bool { jobs.isEmpty }

    mutating func add(_ content: StateRequest.Content, at pivot: StatePivot) -> Job {
        lastID += 1
        jobs.append(Job(id: lastID, content: content, pivot: pivot))
        return jobs[jobs.count - 1]
    }

    /// The oldest job that a peer can serve and may take, and isn't asked for already.
    func open(for offer: DownloadOffer, pending: [DownloadRequest]) -> Job? {
        jobs.first { job in
            job.responses.isEmpty && offer.isFor(job.holder)
                && (offer.peer.hasTrieNodes || !job.content.isNodes)
                && !pending.contains { $0.peer == offer.peer && $0.job == job.id }
        }
    }

    mutating func assign(_ job: Job, to request: UInt64) {
        if let index = jobs.firstIndex(where: { $0.id == job.id }) { jobs[index].holder = request }
    }

    mutating func release(_ request: DownloadRequest) {
        if let index = jobs.firstIndex(where: { $0.holder == request.id }) { jobs[index].holder = nil }
    }

    mutating func claim(_ request: DownloadRequest) {
        if let index = index(of: request), jobs[index].holder == nil { jobs[index].holder = request.id }
    }

    /// Queues a response, and returns how many its job has now; 0 if the job has ended.
    mutating func add(_ response: Response) -> Int {
        guard let index = index(of: response.request) else { return 0 }
        jobs[index].responses.append(response)
        return jobs[index].responses.count
    }

    /// Ends the job of a valid response, and returns the requests of those that have waited behind it.
    mutating func end(with request: DownloadRequest) -> [DownloadRequest] {
        index(of: request).map { jobs.remove(at: $0).responses.dropFirst().map(\.request) } ?? []
    }

    /// Drops a response that was of no use, and returns the next one to check.
    mutating func dropResponse(to request: DownloadRequest) -> Response? {
        guard let index = index(of: request) else { return nil }
        release(request)
        jobs[index].responses.removeFirst()
        return jobs[index].responses.first
    }

    /// Drops the jobs for the trie nodes of other states, unless a response is being checked. Nodes are requested by path, so a
    /// peer that took such a job over would send those of the pivot.
    mutating func dropObsolete(_ parts: StateParts) {
        jobs.removeAll { $0.responses.isEmpty && $0.content.isNodes && !parts.isComparingTries(of: $0.pivot) }
    }

    mutating func removeAll() { jobs = [] }

    private func index(of request: DownloadRequest) -> Int? { jobs.firstIndex { $0.id == request.job } }
}

extension DownloadRequest {
    fileprivate var job: UInt64? { if case .state(_, let job) = content { job } else { nil } }
}

extension Peer {
    /// Whether its version of `snap` has requests for trie nodes. snap/2 has access lists in their place.
    var hasTrieNodes: Bool { version == 1 }
}
