import StarlingDiscovery
public import StarlingNodeRecord
public import StarlingPrimitives

/// A node's responses in discovery.
public struct DiscoveryReport: Sendable {
    /// The endpoint that was pinged.
    public let endpoint: Endpoint
    /// The node's identity.
    public let publicKey: PublicKey
    /// The time from ping to pong.
    public let latency: Duration
    /// The probe's endpoint as the node sees it, which differs from the local one behind a NAT; nil if the pong omits
    /// it.
    public let observed: Endpoint?
    /// The sequence number of the node's record in its pong (EIP-868).
    public let recordSeq: UInt64?
    /// The node's record, if it has sent it.
    public let record: NodeRecord?

    /// Nil if the node didn't respond.
    init?(_ visit: NodeVisit) {
        guard let latency = visit.latency else { return nil }
        endpoint = visit.contact.udpEndpoint
        publicKey = visit.contact.publicKey
        self.latency = latency
        observed = visit.observed
        recordSeq = visit.recordSeq
        record = visit.record
    }
}

/// The visit of one node in a crawl.
public struct CrawlStep: Sendable {
    /// The node's responses; nil if it didn't respond.
    public let report: DiscoveryReport?
    /// The number of known nodes whose visit hasn't ended.
    public let open: Int
}
