import Foundation
import StarlingFaults
import StarlingJSONRPC

/// Polls the status of all nodes, each in a separate task, so that a silent node doesn't delay the others.
actor Observations {
    struct Observation: Sendable {
        var snapshot: PolledStatus
        var taken: Date
        /// Nil until the dashboard is opened.
        var neighbourhood: Neighbourhood?
        /// Nil unless the next block is overdue.
        var quorum: ValidatorQuorum?
    }

    private var clients: [RPCClient]
    /// The seconds between two requests to a node.
    nonisolated let interval: Double
    private var latest: [Observation?]
    private var enrs: [String]
    private var tasks: [Int: Task<Void, Never>] = [:]
    /// The peer count that `--until-peered` waits for. Nodes with fewer peers are polled more often.
    private var awaitedPeers = 0
    /// Whether the dashboard is open.
    private var pollsPeers: Bool = false
    nonisolated let forks: ForkTracker = ForkTracker()
    nonisolated let samples: SampleArchive = SampleArchive()
    /// The consensus whose validator set is requested; nil while blocks arrive on time.
    private var overdueConsensus: ConsensusName?

    init(_ clients: [RPCClient]) {
        self.clients = clients
        // With many nodes on few cores, this leaves them more time for their work.
        interval = max(0.5, Double(clients.count) * 0.02)
        latest = Array(repeating: nil, count: clients.count)
        enrs = Array(repeating: "", count: clients.count)
    }

    /// The age of an observation in seconds from which a node counts as silent.
    nonisolated var silenceThreshold: Double { 3 + 4 * interval }

    func start(awaitingPeers peers: Int = 0) {
        awaitedPeers = peers
        for index in clients.indices { tasks[index] = Task { await ask(index, startedAt: .distantPast) } }
    }

    /// Adds a node. Polling begins with `forget`.
    func add(_ client: RPCClient) {
        clients.append(client)
        latest.append(nil)
        enrs.append("")
    }

    /// Stops polling one node.
    func remove(_ index: Int) {
        tasks[index]?.cancel()
        latest[index] = nil
    }

    /// Stops polling.
    func end() { for task in tasks.values { task.cancel() } }

    /// The latest observation and the node record of each node. An observation is nil if there is none since
    /// `forget`.
    func all() -> (observations: [Observation?], enrs: [String]) { (latest, enrs) }

    /// Starts or stops polling each node's peers, for the dashboard.
    func pollPeers(_ isOn: Bool) { pollsPeers = isOn }

    /// Also polls the validator set of this consensus, to explain a stall; nil stops that.
    func pollQuorum(of consensus: ConsensusName?) { overdueConsensus = consensus }

    /// Discards the observation of a node that is being started, and polls the node frequently until it responds.
    func forget(_ index: Int) {
        latest[index] = nil
        tasks[index]?.cancel()
        tasks[index] = Task { await ask(index, startedAt: Date()) }
    }

    /// Returns the seconds until a node's next poll.
    ///
    /// Until the node responds and has `awaitedPeers`, the pause is a fifth of its uptime (`age`), up to `interval`. A
    /// fast start is then noticed at once, and polling doesn't prolong a slow one.
    ///
    /// - Parameter peers: nil if it hasn't responded yet.
    func pause(age: Double, peers: Int?) -> Double {
        guard let peers else { return min(interval, max(0.03, age / 5)) }
        return peers < awaitedPeers ? min(interval, max(0.1, age / 5)) : interval
    }

    private func ask(_ index: Int, startedAt: Date) async {
        var samplesDue = ContinuousClock.now
        while true {
            let pause = pause(age: -startedAt.timeIntervalSinceNow, peers: latest[index]?.snapshot.peers)
            guard (try? await Task.sleep(for: .seconds(pause))) != nil else { return }
            let client = clients[index]
            if let snapshot = await PolledStatus.take(client, after: latest[index]?.snapshot) {
                if latest[index] == nil, let enr = try? await client.call("admin_nodeInfo").json["enr"]?.string {
                    enrs[index] = enr
                }
                var neighbourhood = latest[index]?.neighbourhood
                if pollsPeers { neighbourhood = await .take(client, snapshot, after: neighbourhood) }
                await forks.trace(snapshot.hash, number: snapshot.number, from: client)
                var quorum: ValidatorQuorum?
                if let overdueConsensus { quorum = await .request(overdueConsensus, from: client) }
                guard !Task.isCancelled else { return }
                latest[index] = Observation(
                    snapshot: snapshot, taken: Date(), neighbourhood: neighbourhood, quorum: quorum)
                guard ContinuousClock.now >= samplesDue else { continue }
                samplesDue = .now + SampleArchive.interval
                await samples.collect(from: client, as: Roster.name(index))
            }
        }
    }
}
