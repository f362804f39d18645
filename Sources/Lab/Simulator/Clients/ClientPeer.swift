package import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingKeyValue
package import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import StarlingSync

/// The event that a simulated client emits when a peer exceeds one of its request or rate limits (flood rules).
package struct FloodViolation: Sendable {
    package let rule: String
}

/// The `eth` capability of another client. It serves a chain that the simulation builds, and so executes nothing.
///
/// Its pool is assumed to know every transaction already, which is the worst case for `ClientProfile.floodLimit`.
struct ClientPeer: Capability {
    typealias Message = EthMessage
    typealias Event = FloodViolation

    static let name: CapabilityName = EthVersion.newest.name
    static let versions: [UInt64] = EthVersion.offered().map(\.number)
    static let limits: IngressLimits = EthVersion.limits
    static let hasHandshake: Bool = true
    private static let pollInterval: Duration = .seconds(12)

    private struct Session: Sendable {
        var announcedHead: UInt64
        /// The Transactions messages of the last minute.
        var pushes: [(at: Instant, count: Int)] = []
    }

    private let server: ClientServer
    private let networkID: UInt64
    private let forkID: ForkID
    private var sessions: [ConnectionID: Session] = [:]

    init(_ server: ClientServer, networkID: UInt64, forkID: ForkID) {
        self.server = server
        self.networkID = networkID
        self.forkID = forkID
    }

    var descriptors: [CapabilityDescriptor] {
        Self.descriptors.filter { $0.name.version <= server.profile.newestEth }
    }

    private var range: BlockRange {
        let head = server.staleHead ?? (try? server.chain.head())?.number ?? 0
        return BlockRange(earliest: min(server.earliest, head), latest: head, latestHash: hash(head))
    }

    private func hash(_ number: UInt64) -> Hash32 { (try? server.chain.canonicalHash(number)) ?? .zero }

    mutating func peerJoined(_ peer: Peer, _ node: inout CapabilityContext<Self>) {
        let status = EthStatus(
            version: EthVersion(of: peer), networkID: networkID, genesisHash: hash(0), forkID: forkID, range: range,
            totalDifficulty: .zero)
        node.send(.status(status), to: peer)
        sessions[peer.connection] = Session(announcedHead: range.latest)
        node.deadline = node.now + Self.pollInterval
    }

    mutating func peerLeft(_ peer: Peer, _ node: inout CapabilityContext<Self>) { sessions[peer.connection] = nil }

    mutating func deadlineReached(_ node: inout CapabilityContext<Self>) {
        let range = range
        for peer in node.peers where EthVersion(of: peer).hasBlockRange {
            guard let announced = sessions[peer.connection]?.announcedHead,
                range.latest >= announced + server.profile.rangeUpdateBlocks
            else { continue }
            sessions[peer.connection]?.announcedHead = range.latest
            node.send(.blockRangeUpdate(range), to: peer)
        }
        node.deadline = node.peers.isEmpty ? nil : node.now + Self.pollInterval
    }

    mutating func received(_ message: EthMessage, from peer: Peer, _ node: inout CapabilityContext<Self>) {
        if case .status = message { return node.openSession(with: peer) }
        if let rule = brokenRule(message, from: peer, now: node.now) {
            node.emit(FloodViolation(rule: "\(server.profile.name) received \(rule)"))
        } else if let response = server.response(to: message, version: EthVersion(of: peer)) {
            node.send(response, to: peer)
        }
    }

    private mutating func brokenRule(_ message: EthMessage, from peer: Peer, now: Instant) -> String? {
        let profile = server.profile
        switch message {
        case .getBlockHeaders(_, let request) where profile.refusesLargeRequests && request.limit > profile.maxHeaders:
            return "a request for \(request.limit) headers"
        case .getReceipts(_, let hashes, _) where profile.refusesLargeRequests && hashes.count > profile.maxReceipts:
            return "a request for the receipts of \(hashes.count) blocks"
        case .transactions(let list):
            sessions[peer.connection]?.pushes.removeAll { now - $0.at >= .seconds(60) }
            sessions[peer.connection]?.pushes.append((now, list.count))
            let count = sessions[peer.connection]?.pushes.reduce(0) { $0 + $1.count } ?? 0
            return count > profile.floodLimit ?? .max ? "\(count) known transactions in a minute" : nil
        default: return nil
        }
    }
}

extension ClientServer {
    /// The capabilities of a simulated node that is this client.
    package func hosts(networkID: UInt64, forkID: ForkID) -> [any HostConfiguration] {
        let eth = CapabilityConfiguration(ClientPeer(self, networkID: networkID, forkID: forkID))
        guard profile.snap != .unsupported else { return [eth] }
        let states = StateServer(servesState ? chain : ChainStore(MemoryStore()))
        return [eth, CapabilityConfiguration(SnapSessions(states, hasAccessLists: false))]
    }
}
