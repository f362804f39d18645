import StarlingEthRuntime

/// The ports of each node of a cluster, for peers, JSON-RPC and BitTorrent.
struct PortPlan: Codable, Equatable {
    /// The TCP port of each node, which is also its UDP port for discovery.
    var p2p: [UInt16]
    /// The JSON-RPC port of each node.
    var rpc: [UInt16]
    /// The BitTorrent and DHT port of each node; nil if the nodes don't use BitTorrent.
    var torrent: [UInt16]?
    /// True if the JSON-RPC ports start at 8545 (`StandardPorts`) by default, so that they may move when they are
    /// taken. Nil, never false, if the user chose them or they are random.
    var isStandard: Bool?

    enum Side: String, CaseIterable {
        case p2p = "p2p"
        case rpc = "JSON-RPC"
        case torrent = "BitTorrent"

        var option: String {
            switch self {
            case .p2p: "--port"
            case .rpc: "--http.port"
            case .torrent: "--torrent.port"
            }
        }
    }

    /// Chooses the ports of a cluster, and checks that each can be opened.
    ///
    /// - Parameters:
    ///   - base: the first node's port; nil or 0 for free ports.
    ///   - rpcBase: the same for JSON-RPC; nil for the standard ports if the first of them is free.
    ///   - torrentBase: the same for BitTorrent; nil for no ports.
    ///   - kept: the ports that the cluster had before.
    ///   - hasStandard: whether the cluster may use the standard ports.
    ///   - probe: returns the reason why a port can't be opened; nil if it can.
    init(
        nodes: Int, base: Int?, rpcBase: Int?, torrentBase: Int? = nil, kept: PortPlan?, hasStandard: Bool = false,
        range: Range<Int> = FreePorts.range, random: inout some RandomNumberGenerator,
        probe: (UInt16) -> FreePorts.Refusal?
    ) throws(ClusterError) {
        var asked: [Side: [UInt16]] = [:]
        asked[.p2p] = try Self.sequence(nodes, from: base, .p2p)
        asked[.rpc] = try Self.sequence(nodes, from: rpcBase, .rpc)
        asked[.torrent] = try Self.sequence(nodes, from: torrentBase, .torrent)
        for (side, other) in [(Side.p2p, Side.rpc), (.p2p, .torrent), (.rpc, .torrent)] {
            guard let both = asked[side]?.first(where: (asked[other] ?? []).contains) else { continue }
            throw .ports(
                "\(side.option) and \(other.option): port \(both) would be a node's \(side.rawValue) port and a node's "
                    + "\(other.rawValue) port; choose base ports at least \(nodes) apart")
        }
        // Ports in the options take precedence over those that the cluster had before.
        let previous: [[UInt16]?] = [kept?.p2p, kept?.rpc, torrentBase == nil ? nil : kept?.torrent]
        for (side, ports) in zip(Side.allCases, previous) where asked[side] == nil {
            if let ports, ports.count == nodes, Set(ports).isDisjoint(with: asked.values.joined()) {
                asked[side] = ports
            }
        }
        isStandard = (rpcBase ?? 0) == 0 ? kept?.isStandard : nil
        // The user didn't choose the standard ports, so the cluster moves to other ports if they are taken.
        if isStandard == true, !hasStandard || asked[.rpc]?.allSatisfy({ probe($0) == nil }) != true {
            asked[.rpc] = nil
            isStandard = nil
        }
        for side in Side.allCases {
            for (node, port) in (asked[side] ?? []).enumerated() {
                if let refusal = probe(port) {
                    throw .portRefused(refusal, port, node: "node\(node + 1)", side: side.rawValue, option: side.option)
                }
            }
        }
        var taken = Set(asked.values.joined())
        func free() throws(ClusterError) -> [UInt16] {
            let found = try Self.free(nodes, in: range, without: taken, &random, probe)
            taken.formUnion(found)
            return found
        }
        p2p = if let ports = asked[.p2p] { ports } else { try free() }
        if asked[.rpc] == nil, rpcBase == nil, hasStandard, let ports = Self.standard(nodes, without: taken, probe) {
            asked[.rpc] = ports
            isStandard = true
        }
        rpc = if let ports = asked[.rpc] { ports } else { try free() }
        if torrentBase != nil { torrent = if let ports = asked[.torrent] { ports } else { try free() } }
    }

    /// Gives one more node the first free ports after those of the last node.
    mutating func addNode(isFree: (UInt16) -> Bool) throws(ClusterError) {
        var taken = Set(p2p + rpc + (torrent ?? []))
        func extended(_ ports: [UInt16]) throws(ClusterError) -> [UInt16] {
            guard let last = ports.last,
                let port = (last...UInt16.max).first(where: { !taken.contains($0) && isFree($0) })
            else { throw .noPorts(1) }
            taken.insert(port)
            return ports + [port]
        }
        p2p = try extended(p2p)
        rpc = try extended(rpc)
        if let ports = torrent { torrent = try extended(ports) }
    }

    /// The consecutive ports from a base; nil if no base is given.
    private static func sequence(_ nodes: Int, from base: Int?, _ side: Side) throws(ClusterError) -> [UInt16]? {
        guard let base, base != 0 else { return nil }
        let last = base + nodes - 1
        guard base > 0, last <= Int(UInt16.max) else {
            throw .ports(
                "\(side.option) \(base): \(nodes) nodes need the ports \(base) to \(last), and there are none above "
                    + "65535; use \(side.option) \(65536 - nodes) or less, or 0 for free ports")
        }
        return (base...last).map { UInt16($0) }
    }

    /// The lowest free ports from 8545 upwards; nil if 8545 itself isn't free.
    private static func standard(
        _ count: Int, without taken: Set<UInt16>, _ probe: (UInt16) -> FreePorts.Refusal?
    ) -> [UInt16]? {
        var ports: [UInt16] = []
        for port in StandardPorts.first..<StandardPorts.first + 2000
        where ports.count < count && !taken.contains(port) && probe(port) == nil { ports.append(port) }
        return ports.first == StandardPorts.first && ports.count == count ? ports : nil
    }

    /// Consecutive free ports, which are easy to remember. The first one is random, so that clusters that start at
    /// the same time are unlikely to conflict.
    private static func free(
        _ count: Int, in range: Range<Int>, without taken: Set<UInt16>, _ random: inout some RandomNumberGenerator,
        _ probe: (UInt16) -> FreePorts.Refusal?
    ) throws(ClusterError) -> [UInt16] {
        guard range.count > count else { throw .noPorts(count) }
        for _ in 0..<256 {
            let first = Int.random(in: range.lowerBound...range.upperBound - count, using: &random)
            let ports = (first..<first + count).map { UInt16($0) }
            if ports.allSatisfy({ !taken.contains($0) && probe($0) == nil }) { return ports }
        }
        throw .noPorts(count)
    }
}
