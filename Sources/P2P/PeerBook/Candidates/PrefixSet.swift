import StarlingPrimitives

/// A set of nodes that is sampled hierarchically: a network group, then a subnet, then a node. Many identities in a few
/// networks therefore can't dominate the sample.
///
/// All local addresses count as one subnet.
///
/// - Complexity: O(1) for each method.
struct PrefixSet: Sendable {
    private struct Location: Hashable {
        let group: NetworkGroup
        let subnet: Subnet

        init(_ ip: IPAddress) {
            let ip = ip.isLAN ? IPAddress.v4(0) : ip
            group = NetworkGroup(ip)
            subnet = Subnet(ip)
        }
    }

    private var locations: [NodeID: Location] = [:]
    private var groups = IndexedSet<NetworkGroup>()
    private var subnets: [NetworkGroup: IndexedSet<Subnet>] = [:]
    private var nodes: [Subnet: IndexedSet<NodeID>] = [:]

    var count: Int { locations.count }

    func contains(_ id: NodeID) -> Bool { locations[id] != nil }

    mutating func insert(_ id: NodeID, at ip: IPAddress) {
        guard locations[id] == nil else { return }
        let location = Location(ip)
        locations[id] = location
        groups.insert(location.group)
        subnets[location.group, default: IndexedSet()].insert(location.subnet)
        nodes[location.subnet, default: IndexedSet()].insert(id)
    }

    mutating func remove(_ id: NodeID) {
        guard let location = locations.removeValue(forKey: id) else { return }
        nodes[location.subnet]?.remove(id)
        guard nodes[location.subnet]?.isEmpty == true else { return }
        nodes[location.subnet] = nil
        subnets[location.group]?.remove(location.subnet)
        guard subnets[location.group]?.isEmpty == true else { return }
        subnets[location.group] = nil
        groups.remove(location.group)
    }

    func randomElement(using random: inout some RandomNumberGenerator) -> NodeID? {
        guard let group = groups.randomElement(using: &random),
            let subnet = subnets[group]?.randomElement(using: &random)
        else { return nil }
        return nodes[subnet]?.randomElement(using: &random)
    }
}
