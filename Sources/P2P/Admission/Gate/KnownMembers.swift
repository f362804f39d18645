import StarlingPrimitives

/// The credentials with which nodes have recently passed the policy, whether or not they got a slot.
///
/// Discovery packets carry no credential, so this is how discovery recognizes a member that isn't a peer. The policy is
/// consulted at each use, so revocations and expiry apply.
struct KnownMembers: Sendable {
    private struct Entry: Sendable {
        let credential: Credential
        let stake: UInt256?
        let unixTime: UInt64
    }

    private static let capacity: Int = 1024
    /// The seconds for which a stake counts. Only the stakes of peers are read again.
    private static let stakeLifetime: UInt64 = 3600

    private var entries: [NodeID: Entry] = [:]
    /// The keys of `entries`, oldest first.
    private var order: [NodeID] = []

    /// Stores the credential of a request that the policy has admitted. A full list evicts its oldest entry.
    mutating func add(_ request: AdmissionRequest) {
        guard let credential = request.credential else { return }
        remove(request.id)
        if order.count == Self.capacity { entries[order.removeFirst()] = nil }
        order.append(request.id)
        entries[request.id] = Entry(credential: credential, stake: request.stake, unixTime: request.unixTime)
    }

    mutating func remove(_ id: NodeID) {
        if entries.removeValue(forKey: id) != nil { order.removeAll { $0 == id } }
    }

    /// Returns the request with the node's stored credential and stake, if there are any.
    func completing(_ request: AdmissionRequest) -> AdmissionRequest {
        guard let entry = entries[request.id] else { return request }
        var completed: AdmissionRequest = request
        completed.credential = entry.credential
        completed.stake = request.unixTime < entry.unixTime + Self.stakeLifetime ? entry.stake : nil
        return completed
    }
}
