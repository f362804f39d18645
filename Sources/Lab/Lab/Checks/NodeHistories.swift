/// Accumulates, over the surveys of a run, each node's upload and its time far behind the chain.
struct NodeHistories {
    private struct Node {
        var height: UInt64 = 0
        /// Nil while the node is stopped.
        var upSince: Double?
        var behindSince: Double?
        var counter: UInt64 = 0
        var bytes: Double?
    }

    private var nodes: [Int: Node] = [:]
    private var lastSecond: Double = 0
    /// The highest upload of any node between two surveys; nil if no node reports its traffic.
    private(set) var peakBytesPerSecond: Double?
    /// The longest time for which a node has been too far behind. Nodes that have just started don't count.
    private(set) var longestOffline: (seconds: Int, node: Int) = (0, 0)

    /// The upload of the node that has sent most; nil if no node reports its traffic.
    var mostBytes: Double? { nodes.values.compactMap(\.bytes).max() }

    mutating func observe(_ survey: Survey, at second: Double, maxLag: Int) {
        let running = survey.silent.union(survey.paused).union(survey.readings.keys)
        let highest = running.map { survey.readings[$0]?.height ?? nodes[$0]?.height ?? 0 }.max() ?? 0
        for index in running.union(nodes.keys).sorted() {
            var node = nodes[index] ?? Node()
            node.height = survey.readings[index]?.height ?? node.height
            node.upSince = running.contains(index) ? node.upSince ?? lastSecond : nil
            let isSettled = node.upSince.map { $0 + Scenario.settled <= second } ?? false
            node.behindSince =
                isSettled && node.height + UInt64(maxLag) < highest ? node.behindSince ?? lastSecond : nil
            let offline = Int((second - (node.behindSince ?? second)).rounded())
            if offline > longestOffline.seconds { longestOffline = (offline, index) }
            if let counter = survey.readings[index]?.bytesSent {
                let bytes = Double(counter < node.counter ? counter : counter - node.counter)
                node.counter = counter
                node.bytes = (node.bytes ?? 0) + bytes
                peakBytesPerSecond = max(peakBytesPerSecond ?? 0, bytes / max(1, second - lastSecond))
            }
            nodes[index] = node
        }
        lastSecond = second
    }
}
