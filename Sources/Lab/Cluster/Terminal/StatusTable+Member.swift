extension StatusTable.Row {
    /// The row of one of the cluster's own nodes.
    ///
    /// - Parameters:
    ///   - status: the node's latest status; nil if it has stopped responding.
    ///   - isClusterUp: whether all nodes have started once.
    init(_ node: ClusterLayout.Node, _ member: ClusterMember, status: PolledStatus?, isClusterUp: Bool) {
        self.init(
            name: node.name, level: .up, state: .up, port: node.httpPort, host: node.httpHost, socket: node.socket)
        switch member.state {
        case .waiting: (level, state) = (.starting, .waiting)
        case .starting where isClusterUp && member.isSuspended, .running where member.isSuspended:
            (level, state) = (.away, .paused)
        case .starting: (level, state) = (.starting, .starting)
        case .stopping: (level, state) = (.away, .stopping)
        case .stopped: (level, state) = (.away, node.isRemoved ? .removed : .stopped)
        case .dead(let termination, let lastLine): (level, state, note) = (.dead, .dead, "\(termination): \(lastLine)")
        case .running:
            guard let status else {
                (level, state) = (.silent, .noAnswer)
                return
            }
            if status.isSyncing { state = .syncing }
            (height, hash, peers) = (status.number, status.hash, status.peers)
            (pending, queued) = (status.pending, status.queued)
            isWaitingToSign = status.isWaitingToSign
        }
    }
}

extension [StatusTable.Row] {
    /// - Parameter wrongClocks: the nodes whose arrival times are meaningless.
    func withPropagation(_ latest: [Observations.Observation?], wrongClocks: Set<Int>) -> Self {
        let propagation = Propagation(
            latest.enumerated().map { wrongClocks.contains($0) ? [:] : $1?.snapshot.arrivals ?? [:] })
        var rows = self
        for index in latest.indices where rows[index].height != nil {
            rows[index].arrival = propagation.figures(of: index)
        }
        return rows
    }
}
