import StarlingPrimitives

/// Counts addresses by `Subnet`, with at most `limit` of each.
///
/// The limit hinders eclipse attacks, which fill a table with many identities on few hosts (Marcus et al., 2018).
/// Addresses of local networks are exempt, because many nodes in one subnet are normal there.
struct SubnetCounter: Sendable {
    let limit: Int
    private var addresses = PrefixCounter<Subnet>()

    init(limit: Int) { self.limit = limit }

    func hasRoom(for ip: IPAddress) -> Bool { addresses.count(of: ip) < limit }

    /// Counts an address without checking the limit.
    mutating func add(_ ip: IPAddress) { addresses.add(ip) }

    mutating func remove(_ ip: IPAddress) { addresses.remove(ip) }
}
