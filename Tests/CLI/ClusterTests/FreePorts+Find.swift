import StarlingEthRuntime

@testable import StarlingCluster

extension FreePorts {
    /// Finds `count` different free ports. Another program may take one before it is used; then the node reports an
    /// error.
    static func find(_ count: Int) throws(ClusterError) -> [UInt16] {
        var random = SystemRandomNumberGenerator()
        let plan = try PortPlan(nodes: count, base: nil, rpcBase: nil, kept: nil, random: &random, probe: probe)
        return plan.p2p
    }
}
