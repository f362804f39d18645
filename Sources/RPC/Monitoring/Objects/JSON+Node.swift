import StarlingBlocks
import StarlingDevP2P
import StarlingEthNode
import StarlingGossip
import StarlingJSONRPC
import StarlingNAT
import StarlingNodeCore
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import StarlingSync

extension JSON {
    /// A moment in milliseconds since the Unix epoch, with six decimals.
    static func milliseconds(_ instant: Instant) -> JSON {
        let (milliseconds, rest) = max(0, instant.nanoseconds).quotientAndRemainder(dividingBy: 1_000_000)
        let digits = String(rest)
        return .number("\(milliseconds)." + String(repeating: "0", count: 6 - digits.count) + digits)
    }

    private static func number(_ value: some BinaryInteger) -> JSON { .number(String(value)) }

    /// The result of admin_nodeInfo.
    static func nodeInfo(_ node: NodeSnapshot, _ profile: NodeProfile, _ head: ChainHead) -> JSON {
        let contact = node.contact
        let eth: JSON = [
            "network": number(profile.networkID),
            // A JSON number of any size, as in go-ethereum.
            "difficulty": .number(head.totalDifficulty.description), "genesis": .data(profile.genesisHash),
            "config": config(profile.config), "head": .data(head.hash),
        ]
        return [
            "id": .string(contact.id.hex), "name": .string(profile.clientID),
            "enode": .string(contact.enode.description), "enr": .string(node.status.record.description),
            "ip": .string(contact.ip.description),
            "ports": ["discovery": number(contact.udpPort), "listener": number(contact.tcpPort)],
            "listenAddr": .string(node.sockets.listening?.description ?? ""),
            "protocols": ["eth": eth],
        ]
    }

    /// The chain's config as in genesis.json.
    private static func config(_ config: ChainConfig) -> JSON {
        var members = [Member("chainId", number(config.chainID))]
        for fork in ChainConfig.blockForks + ChainConfig.timeForks {
            if let at = config[keyPath: fork.path] { members.append(fork.key, number(at)) }
        }
        if let total = config.terminalTotalDifficulty {
            members.append("terminalTotalDifficulty", .number(total.description))
        }
        if let clique = config.clique {
            members.append("clique", ["period": number(clique.period), "epoch": number(clique.epoch)])
        }
        if config.zeroBaseFee { members.append("zeroBaseFee", .bool(true)) }
        if config.fixedBaseFee { members.append("fixedBaseFee", .bool(true)) }
        for (name, section) in config.initialSections.sorted(by: { $0.key < $1.key }) {
            let numbers = section.numbers.sorted { $0.key < $1.key }
            members.append(name, .object(numbers.map { Member($0.key, number($0.value)) }))
        }
        return .object(members)
    }

    /// One element of admin_peers.
    ///
    /// - Parameters:
    ///   - chain: the status of the peer's chain; nil if the peer has no `eth` or `blocks` session.
    ///   - sockets: provides the connection's endpoints and transport.
    ///   - way: the NAT traversal method that established the connection; nil for a direct dial.
    static func peer(_ status: PeerStatus, _ chain: ChainPeerStatus?, sockets: SocketSnapshot, way: Way? = nil) -> JSON
    {
        let peer = status.peer
        // As in go-ethereum, the URL has the connection's remote port, even for an inbound peer.
        let enode = EnodeURL(publicKey: peer.publicKey, host: .address(peer.endpoint.ip), tcpPort: peer.endpoint.port)
        let eth = eth(status, chain)
        var members = [
            Member("id", .string(peer.id.hex)), Member("name", .string(peer.clientID)),
            Member("enode", .string(enode.description)),
            Member("caps", .array(status.capabilities.map { .string($0.description) })),
            Member(
                "network",
                [
                    "localAddress": .string(sockets.localEndpoints[peer.connection]?.description ?? ""),
                    "remoteAddress": .string(sockets.remoteEndpoint(of: peer).description),
                    "inbound": .bool(peer.isInbound),
                    "trusted": .bool(status.isTrusted), "static": .bool(status.isStatic),
                    "transport": .string(sockets.transport(of: peer)),
                ]), Member("protocols", eth.isEmpty ? [:] : ["eth": .object(eth)]),
        ]
        if let way { members.append("way", .string(way.rawValue)) }
        if let reputation = status.reputation {
            members.append("score", number(reputation.score))
            members.append("reputation", .reputation(reputation))
        }
        if let responses = chain?.responses, let p50 = responses.p50, let p95 = responses.p95, let p99 = responses.p99 {
            members.append(
                "latency",
                ["p50": .double(p50.inSeconds), "p95": .double(p95.inSeconds), "p99": .double(p99.inSeconds)]
            )
        }
        if let downloads = chain?.downloads, !downloads.isEmpty {
            members.append("downloads", .array(downloads.map(download)))
        }
        return .object(members)
    }

    private static func download(_ download: PeerDownload) -> JSON {
        [
            "kind": .string(download.kind), "pending": number(download.pendingCount),
            "bytesPerSecond": .double(download.bytesPerSecond.rounded()),
            "paused": download.pause.map { .string($0) } ?? .null,
        ]
    }

    /// The member `protocols.eth` of a peer: the negotiated `eth` version, and the newest block that it has announced.
    private static func eth(_ status: PeerStatus, _ chain: ChainPeerStatus?) -> [Member] {
        var members: [Member] = []
        if let version = status.capabilities.filter({ $0.name == "eth" }).map(\.version).max() {
            members.append("version", number(version))
        }
        if let head = chain?.head {
            if let number = head.number { members.append("latestBlock", .number(String(number))) }
            members.append("latestBlockHash", .data(head.hash))
        }
        return members
    }

    /// A fork that this node's configuration lacks, in starling_status. `activation` is a time in seconds or the number
    /// of a block.
    static func unknownFork(_ fork: UnknownFork) -> JSON {
        [
            "forkId": .string(fork.forkID), "activation": number(fork.activation), "active": .bool(fork.isActive),
            "ranges": number(fork.ranges),
        ]
    }

    /// One element of starling_blockArrivals.
    static func arrival(_ arrival: BlockArrival) -> JSON {
        [
            "number": .quantity(arrival.number), "hash": .data(arrival.hash),
            "arrivalMs": .optional(arrival.received) { .milliseconds($0) },
            // A block without a source was sealed by this node.
            "sealedHere": .bool(arrival.source == nil), "from": .optional(arrival.source) { .string($0.hex) },
        ]
    }

    /// One element of starling_peerEvents.
    static func decision(_ entry: PeerJournal.Entry) -> JSON {
        let event = entry.event
        var members = [
            Member("number", number(entry.number)), Member("timeMs", .milliseconds(entry.at)),
            Member("event", .string(event.kind.rawValue)),
        ]
        if let node = event.node { members.append("id", .string(node.hex)) }
        if let endpoint = event.endpoint { members.append("endpoint", .string(endpoint.description)) }
        members.append("reason", .string(event.reason))
        members.append("label", .string(event.label))
        if let name = entry.violation?.capability { members.append("protocol", .string(name.description)) }
        if let message = entry.violation?.message { members.append("message", .string(message)) }
        if let rule = entry.violation?.rule { members.append("rule", .string(rule)) }
        if let score = event.score { members.append("score", number(score)) }
        return .object(members)
    }
}
