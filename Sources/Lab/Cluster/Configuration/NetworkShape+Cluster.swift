import StarlingVirtualNetwork

extension NetworkShape {
    /// Returns the indices of a node's bootnodes, for nodes that use discovery.
    ///
    /// Among the first eight nodes, the first uses the second, and the others use the first. Each later node uses eight
    /// nodes at about half its own index, which are running by then. A single bootnode for all would get no more CPU
    /// time than any other process. It would miss discovery's timeout of 0.5 s, and leave late nodes without peers.
    static func bootnodes(of node: Int, among count: Int) -> Range<Int> {
        guard node >= 8 else { return node == 0 ? 1..<min(2, count) : 0..<1 }
        let first = max(0, node / 2 - 6)
        return first..<first + 8
    }

    /// Returns `neighbours`, and reports a failure as an error of `--topology`.
    func checkedNeighbours(nodes: Int, seed: UInt64) throws(ClusterError) -> [[Int]]? {
        do { return try neighbours(nodes: nodes, seed: seed) } catch { throw .topology("--topology \(error)") }
    }
}
