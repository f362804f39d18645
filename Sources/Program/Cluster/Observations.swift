import Foundation

/// Polls the status of all nodes, each in a separate task, so that a silent node doesn't delay the others.
actor Observations {
    struct Observation: Sendable {
        var snapshot: PolledStatus
        var taken: Date
        /// Nil until somebody looks at the page.
        var neighbourhood: Neighbourhood?
    }

    private let clients: [RPCClient]
    private let interval: Double
    private var latest: [Observation?]
    private var enrs: [String]
    private var isOver = false
    /// The number of a block that all nodes should have; nil while nobody looks at the page.
    private var checkpoint: UInt64?

    init(_ clients: [RPCClient]) {
        self.clients = clients
        // With many nodes on few cores, this leaves them more time for their work.
        interval = max(0.5, Double(clients.count) * 0.02)
        latest = Array(repeating: nil, count: clients.count)
        enrs = Array(repeating: "", count: clients.count)
    }

    /// The age of an observation in seconds from which a node counts as silent.
    nonisolated var patience: Double { 3 + 4 * interval }

    func start() {
        for index in clients.indices { Task { await ask(index) } }
    }

    /// Stops polling. Pending requests end by their timeout.
    func end() { isOver = true }

    /// The latest observation and the node record of each node. An observation is nil if there is none since
    /// `forget`.
    func all() -> (observations: [Observation?], enrs: [String]) { (latest, enrs) }

    /// Says what the page needs: the hash of this block, and the peers of each node; nil for nothing.
    func compare(at checkpoint: UInt64?) { self.checkpoint = checkpoint }

    /// Discards the observation of a node that is being started again.
    func forget(_ index: Int) { latest[index] = nil }

    private func ask(_ index: Int) async {
        while !isOver {
            let client = clients[index]
            if let snapshot = await PolledStatus.take(client, after: latest[index]?.snapshot) {
                if latest[index] == nil, let enr = try? await client.call("admin_nodeInfo").object?["enr"] as? String {
                    enrs[index] = enr
                }
                var neighbourhood = latest[index]?.neighbourhood
                if let checkpoint {
                    neighbourhood = await .take(client, snapshot, at: checkpoint, after: neighbourhood)
                }
                latest[index] = Observation(snapshot: snapshot, taken: Date(), neighbourhood: neighbourhood)
            }
            // Poll more often until the node has started.
            let pause = latest[index] == nil ? min(interval, 0.25) : interval
            try? await Task.sleep(nanoseconds: UInt64(pause * 1_000_000_000))
        }
    }
}
