import StarlingAdmission
import StarlingDevP2P
import StarlingDiscovery
import StarlingEthCrypto
import StarlingNAT
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingSansIO
import StarlingTopics

// Creates the kernel's components from the settings.
extension NodeConfiguration {
    private var privateIDs: Set<NodeID> { Set(privatePeers.map(\.nodeID)) }

    /// The block mesh ignores peers beyond its table's capacity, so tabs must leave entries for nodes, including trusted ones.
    package static let maxPeersWithBrowsers: Int = TopicMesh.maxPeers - 12

    /// Clamps a number of slots to more than a process can use, so that arithmetic on it can't overflow.
    package static func usableSlots(_ count: Int) -> Int { min(max(0, count), 1 << 20) }

    func validate() throws(NodeError) {
        guard (.zero ... .seconds(3600)).contains(slotPolicy.inboundThrottle), slotPolicy.maxPeersPerSubnet > 0 else {
            throw .record(
                "slotPolicy needs an inboundThrottle of 0 to 3600 seconds, and a maxPeersPerSubnet of at least 1")
        }
        guard Self.timeoutScales.contains(timeoutScale) else {
            throw .record("timeoutScale is \(timeoutScale); it must be 1 to \(Self.timeoutScales.upperBound)")
        }
        if peerSources.localNetwork, let refusal = UncheckedProtocol.localDiscovery.refusal(under: admission?.policy) {
            throw .record(refusal)
        }
        if let topic = browsers?.foreignTopic {
            throw .record("browsers.topics has \(topic); each topic must begin with \(BrowserOptions.topicPrefix)")
        }
        guard let slots = browsers?.maxPeers, slots < 1 || slots > Self.maxPeersWithBrowsers - max(0, maxPeers) else {
            return
        }
        throw .record(
            "browsers.maxPeers is \(slots); it must be at least 1, and at most \(Self.maxPeersWithBrowsers) together with maxPeers"
        )
    }

    func makeReach(hello: LocalHello, random: inout NodeRandom, now: Instant) -> Reach? {
        guard let reach else { return nil }
        return Reach(
            reach, key: key, hello: hello, isDiscovering: discoveryEnabled,
            given: AddressFamilies.all.subtracting(addresses.learned), families: addresses.reachable,
            privatePeers: privateIDs, timeoutScale: timeoutScale, random: random.fork(), now: now)
    }

    func makePeerBook(random: NodeRandom, now: Instant) -> PeerBook {
        var limits = PeerLimits(maxPeers: Self.usableSlots(maxPeers))
        limits.inboundThrottle = slotPolicy.inboundThrottle
        limits.maxPeersPerSubnet = Self.usableSlots(slotPolicy.maxPeersPerSubnet)
        limits.reservesDialedSlots = slotPolicy.reservesOutboundSlots
        limits.rotatesPeers = slotPolicy.rotatesPeers
        (limits.minDialed, limits.initialDialed) = (8, 8)
        limits.followsMovedPeers = reach != nil
        limits.isDiscoverable = discoveryEnabled
        (limits.minNodeIDWork, limits.maxBrowsers) = (minNodeIDWork, browsers?.maxPeers ?? 0)
        limits.scaleTimeouts(by: timeoutScale)
        var book = PeerBook(limits: limits, table: reputation, localID: key.publicKey.nodeID, random: random, now: now)
        book.reachable = addresses.reachable
        book.setUnfiltered(bootnodes.map(\.publicKey.nodeID))
        return book
    }

    /// The URL under which a node is configured as a bootnode, if that has a TCP port.
    func bootnode(_ contact: NodeContact) -> EnodeURL? {
        bootnodes.first { $0.publicKey == contact.publicKey }
            .flatMap { $0.name ?? $0.contact?.enode }.flatMap { $0.tcpPort == 0 ? nil : $0 }
    }

    /// Prefers the port in a bootnode's URL to its record's, because a container doesn't know where it is published.
    func withURLPort(_ found: NodeContact) -> NodeContact {
        var contact = found
        if let url = bootnode(found), found.tcpPort != 0, url.udpPort == found.udpPort { contact.tcpPort = url.tcpPort }
        return contact
    }

    func makeDiscovery(seal: any PacketSealV4, random: NodeRandom, now: Instant) throws(NodeError) -> NodeDiscovery {
        do throws(NodeRecordError) {
            var service = try NodeDiscovery(
                key: key, versions: discovery, ip: advertisedIP, ip6: addresses.ipv6, learning: addresses.learned,
                udpPort: udpPort, tcpPort: tcpPort,
                bootnodes: bootnodes.compactMap { $0.contact?.preferring(addresses.reachable) }, excluded: privateIDs,
                timeoutScale: timeoutScale, sealV4: seal,
                random: random, now: now)
            service.reachable = addresses.reachable
            service.verifiesAll = maxPeers > 0
            if service.verifiesAll { service.sample = CandidateSample() }
            return service
        } catch {
            throw .record("the node record can't be created: \(error)")
        }
    }
}
