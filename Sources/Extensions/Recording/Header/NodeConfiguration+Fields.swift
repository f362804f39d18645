import StarlingAdmission
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNAT
import StarlingNodeCore
import StarlingNodeLists
import StarlingPeerBook
import StarlingPrimitives

extension NodeConfiguration {
    /// The encoded configuration, without the private key.
    var recorded: [UInt8] {
        let out = FieldWriter()
        out.put(clientID).put(advertisedIP).put(udpPort).put(tcpPort)
        out.put(addresses.ipv6).put(addresses.learned).put(addresses.reachable)
        out.put(discovery).put(peerSources.nodeLists).put(peerSources.localNetwork)
        out.put(bootnodes).put(staticPeers).put(trustedPeers)
        out.put(maxPeers).put(uploadLimits).put(maxServing)
        out.put(reputation).put(minNodeIDWork).put(reach)
        out.put(timeoutScale).put(privatePeers).put(admission).put(browsers)
        if slotPolicy != .publicNetwork { out.put(slotPolicy) }
        return withExtendedLifetime(out) { Array(out.written) }
    }

    init(recorded: [UInt8], key: PrivateKey) throws(MalformedField) {
        var fields = FieldReader(recorded[...])
        try self.init(
            key: key, clientID: fields.take(), advertisedIP: fields.take(), udpPort: fields.take(),
            tcpPort: fields.take())
        addresses.ipv6 = try fields.take(IPAddress?.self)
        (addresses.learned, addresses.reachable) = try (fields.take(), fields.take())
        (discovery, peerSources.nodeLists, peerSources.localNetwork) = try (fields.take(), fields.take(), fields.take())
        (bootnodes, staticPeers, trustedPeers) = try (fields.take(), fields.take(), fields.take())
        (maxPeers, uploadLimits, maxServing) = try (fields.take(), fields.take(), fields.take())
        (reputation, minNodeIDWork) = try (fields.take(), fields.take())
        reach = try fields.take(ReachOptions?.self)
        // Version 2 ends here.
        guard !fields.isAtEnd else { return }
        (timeoutScale, privatePeers, admission) = try (
            fields.take(), fields.take(), fields.take(AdmissionOptions?.self)
        )
        // Version 3 ends here.
        if !fields.isAtEnd { browsers = try fields.take(BrowserOptions?.self) }
        if !fields.isAtEnd { slotPolicy = try fields.take() }
    }
}

extension DiscoveryVersions: Field {}

extension BrowserOptions: Field {
    func write(to out: FieldWriter) { out.put(maxPeers).put(topics) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(maxPeers: fields.take(), topics: fields.take())
    }
}

extension PeerSlotPolicy: Field {
    func write(to out: FieldWriter) {
        out.put(inboundThrottle).put(maxPeersPerSubnet).put(reservesOutboundSlots).put(rotatesPeers)
    }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        var policy = publicNetwork
        policy.inboundThrottle = try fields.take()
        policy.maxPeersPerSubnet = try fields.take()
        policy.reservesOutboundSlots = try fields.take()
        policy.rotatesPeers = try fields.take()
        return policy
    }
}

extension NodeListURL: Field {
    func write(to out: FieldWriter) { out.put(publicKey).put(domain) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(publicKey: fields.take(), domain: fields.take(String.self)))
    }
}

extension UploadLimit: Field {
    func write(to out: FieldWriter) { out.put(period == .seconds(1)).put(bytes) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        let (isPerSecond, bytes): (Bool, Int64) = try (fields.take(), fields.take())
        return try required(isPerSecond ? Self(bytesPerSecond: bytes) : Self(bytesPerDay: bytes))
    }
}

extension ReputationTable: Field {
    func write(to out: FieldWriter) { out.put(description) }
    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try required(try? Self(text: fields.take()))
    }
}
