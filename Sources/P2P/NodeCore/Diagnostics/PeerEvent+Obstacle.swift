import StarlingAdmission
import StarlingDevP2P
import StarlingPeerBook

extension PeerEvent {
    /// The reason why the node isn't a peer; nil if the event prevents no session.
    var obstacle: Obstacle? {
        switch self {
        case .dialFailed:
            Obstacle(
                .transient, "it is unreachable",
                remedy: "check that the other node is running, and that firewalls allow its TCP port")
        case .candidateRefused(_, .wrongFork):
            Obstacle(
                .mismatch, "its node record names another chain or an incompatible fork", remedy: Obstacle.sameChain,
                summary: "on another chain or fork, according to discovery")
        case .candidateRefused(_, .insufficientWork): PeerRefusal.insufficientWork.obstacle
        case .handshakeEnded(_, _, _, let cause): cause.obstacle
        case .refused(_, let refusal): refusal.obstacle
        case .sessionRefused(_, let label, let reason): Self.sessionObstacle(label, reason)
        default: nil
        }
    }

    private static func sessionObstacle(_ label: String, _ reason: String) -> Obstacle {
        switch label {
        case "wrongGenesis":
            Obstacle(
                .mismatch, "it has a different genesis block", remedy: Obstacle.sameChain,
                summary: "on a chain with a different genesis block")
        case "wrongNetwork":
            Obstacle(
                .mismatch, reason, remedy: "start both nodes with the same --network, or --genesis and --networkid",
                summary: "on a different network id")
        case "wrongFork":
            Obstacle(
                .mismatch, reason, remedy: "give both nodes the same fork schedule, and update the older one",
                summary: "on an incompatible fork of the chain")
        case AdmissionGate.refusalLabel: .notAdmitted(reason)
        default: Obstacle(.mismatch, reason, remedy: Obstacle.sameProtocol, summary: "in breach of the protocol")
        }
    }
}

extension Obstacle {
    static func notAdmitted(_ reason: String) -> Obstacle {
        Obstacle(
            .mismatch, reason, remedy: "check --allowlist, --netrestrict and the other node's --credential",
            summary: "refused by this node's admission policy")
    }

    /// The other node has disconnected with this reason.
    static func refusal(_ reason: DisconnectReason?) -> Obstacle {
        let summary = "refusing the connection" + (reason.map { " (\($0))" } ?? "")
        let fact = "it is " + summary
        return switch reason {
        case .tooManyPeers: .fullNode
        case .alreadyConnected:
            Obstacle(.transient, fact, remedy: "check that no second node runs with this node's key", summary: summary)
        case .uselessPeer:
            Obstacle(
                .transient, fact,
                remedy: "check that the other node hasn't banned this one, and that both have a protocol in common and "
                    + "the same --min-node-id-work", summary: summary)
        case .requested:
            Obstacle(
                .transient, fact,
                remedy: "in a permissioned network, 'starling peers' on the other node shows the reason",
                summary: summary)
        default: Obstacle(.transient, fact, remedy: "the other node's log has the reason", summary: summary)
        }
    }

    fileprivate static let sameChain: String = "start both nodes with the same --network or --genesis"
    fileprivate static let sameProtocol: String = "check that the address is the devp2p port of a compatible client"
    fileprivate static let peerEvents: String = "starling_peerEvents on both nodes has the details"
}

extension CloseCause {
    fileprivate var obstacle: Obstacle? {
        switch self {
        case .remote(let reason): .refusal(reason)
        case .local(.uselessPeer):
            Obstacle(
                .mismatch, "it has no protocol in common with this node",
                remedy: "run both nodes with a common protocol version (--eth-version)",
                summary: "without a protocol in common")
        case .local(let reason):
            Obstacle(
                .transient, "this node ended the handshake (\(reason))", remedy: Obstacle.peerEvents,
                summary: "refused by this node (\(reason))")
        case .network:
            Obstacle(
                .transient, "it closed the connection during the handshake",
                remedy: "check that the key in the enode URL is the other node's current key; if it is, that node "
                    + "throttles or bans this address, so add this node to its trusted nodes",
                summary: "disconnected during the handshake")
        case .timeout:
            Obstacle(
                .transient, "it accepted the TCP connection, but didn't answer the handshake",
                remedy: "check that the port is the other node's devp2p port, and that the node isn't stalled; "
                    + "on a very slow link, use --timeout-scale",
                summary: "silent during the handshake")
        case .outputOverflow:
            Obstacle(.transient, "it reads too slowly", remedy: "check the other node's load", summary: "too slow")
        case .protocolError(let error):
            Obstacle(
                .mismatch, "its handshake is invalid (\(error))", remedy: Obstacle.sameProtocol,
                summary: "in breach of the protocol")
        }
    }
}

extension PeerRefusal {
    fileprivate var obstacle: Obstacle? {
        switch self {
        case .alreadyConnected: nil
        case .isSelf:
            Obstacle(.mismatch, "\(self)", remedy: "give each node a key of its own", summary: "this node itself")
        case .banned, .excluded, .subnetClosed:
            Obstacle(
                .mismatch, "\(self)", remedy: "see 'starling peers bans'; admin_addPeer lifts a node's ban",
                summary: "excluded for earlier offences")
        case .insufficientWork:
            Obstacle(
                .mismatch, "\(self)", remedy: "lower this node's --min-node-id-work, or use it on all nodes",
                summary: "without the required proof of work")
        case .tooManyPeers, .inboundSlotsFull, .tooManyPendingSessions, .subnetFull:
            Obstacle(
                .transient, "this node has no free slot for it",
                remedy: "raise --maxpeers, or add the other node to --trustednodes",
                summary: "refused for lack of a free slot")
        case .unexpectedIdentity:
            Obstacle(
                .mismatch, "\(self)", remedy: "correct the key in the enode URL",
                summary: "using a different key than configured")
        }
    }
}
