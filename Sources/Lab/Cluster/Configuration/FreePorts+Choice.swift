import Foundation
import StarlingEthRuntime

extension FreePorts {
    /// The ports to choose from. They are below the range that the system uses for outgoing connections, because such
    /// a connection could take the port of a node while the node is stopped.
    static let range: Range<Int> = {
        let text = (try? String(contentsOfFile: "/proc/sys/net/ipv4/ip_local_port_range", encoding: .utf8)) ?? ""
        let first = text.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) } ?? 32768
        return first > 20_000 ? 10_000..<min(first, 65_536) : 10_000..<65_536
    }()

    /// Finds `count` different free ports. Another program may take one before it is used; then the node reports an
    /// error.
    static func find(_ count: Int) throws(ClusterError) -> [UInt16] {
        var random = SystemRandomNumberGenerator()
        let plan = try PortPlan(nodes: count, base: nil, rpcBase: nil, kept: nil, random: &random, probe: probe)
        return plan.p2p
    }
}
