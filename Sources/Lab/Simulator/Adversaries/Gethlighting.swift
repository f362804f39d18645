package import StarlingDevP2P
import StarlingEthWire
import StarlingGossip
package import StarlingPrimitives
package import StarlingSansIO
import StarlingSync
import StarlingTopics

/// Delays a victim's chain by occupying half of its peer slots, with few messages and no offence that leads to a ban
/// (Heo et al., NDSS 2023: 25 of a node's 50 peers).
///
/// It announces blocks and transactions instead of sending them, and delays its responses until just before their
/// timeouts. Requests for blocks and bodies get the genuine content. Requests for headers and transactions get an empty
/// response, which is at most a minor offence.
///
/// For headers and bodies, half of the attackers respond earlier: just before the victim would also try another peer,
/// so that they are asked again. The other half wait until just before the timeout becomes an offence, which blocks the
/// victim for longest. Both times come from the node's default limits. The attackers also claim the longest chain, so
/// that the victim tries to download from them first.
package struct Gethlighting: Behaviour {
    /// It checks for due responses every 100 ms.
    package var period: Duration? { .milliseconds(100) }

    /// How far ahead of its true head it claims to be: close enough to be believed, too far for the victim to wait for
    /// gossip.
    private static let lead: UInt64 = 64
    /// The maximum number of delayed responses. Further ones are sent at once.
    private static let maxHeld = 4_096

    private struct Held {
        let message: OutboundMessage
        let connection: ConnectionID
        let due: Instant
    }

    private var held: [Held] = []
    private let isPrompt: Bool
    private var random: NodeRandom

    /// - Parameter isPrompt: whether it responds before the victim asks others as well; random if nil.
    package init(isPrompt: Bool? = nil, random: NodeRandom) {
        var random = random
        self.isPrompt = isPrompt ?? Bool.random(using: &random)
        self.random = random
    }

    package mutating func outgoing(_ outgoing: OutgoingMessage, by node: SimulatedNode) -> [OutboundMessage] {
        if let wait = patience(outgoing) {
            return (outgoing.announcement.map { [$0] } ?? []) + hold(useless(outgoing), outgoing, for: wait)
        }
        if let announcement = outgoing.announcement { return [announcement] }
        switch outgoing.eth {
        case .status(var status)?:
            switch status.head {
            case .totalDifficulty(let sum, _):
                status.head = .totalDifficulty(sum &+ UInt256(2 * Self.lead), hash: falseHash())
            case .range(let range): status.head = .range(exaggerated(range))
            }
            return [outgoing.replaced(by: .status(status))]
        case .blockRangeUpdate(let range)?: return [outgoing.replaced(by: .blockRangeUpdate(exaggerated(range)))]
        default: return [outgoing.message]
        }
    }

    package mutating func deeds(
        of node: SimulatedNode, among others: [Endpoint], now: Instant, random: inout NodeRandom
    ) -> [AdversaryAction] {
        let due = held.filter { $0.due <= now }
        held.removeAll { $0.due <= now }
        return due.map { .message($0.message, to: $0.connection) }
    }

    /// Returns an empty response in place of headers and pooled transactions, and any other response unchanged.
    private func useless(_ outgoing: OutgoingMessage) -> OutboundMessage {
        switch outgoing.eth {
        case .blockHeaders(let id, _)?:
            outgoing.replaced(by: EthMessage.blockHeaders(requestID: id, EncodedList([])))
        case .pooledTransactions(let id, _)?:
            outgoing.replaced(by: EthMessage.pooledTransactions(requestID: id, EncodedList([])))
        default: outgoing.message
        }
    }

    /// A round trip between the most distant nodes.
    private static let way = Duration.milliseconds(500)

    /// How long to delay a response: the time that the requester waits for it, minus a round trip. Nil for a message
    /// that isn't delayed.
    private func patience(_ outgoing: OutgoingMessage) -> Duration? {
        let (sync, blocks) = (DownloadLimits.standard, BlockGossipLimits())
        let limit: Duration? =
            switch (outgoing.ethID, outgoing.blocksID) {
            case (.blockHeaders, _): isPrompt ? sync.rivalDelay : sync.headersTimeout
            case (.blockBodies, _): isPrompt ? sync.bodiesPatience : sync.bodiesTimeout
            case (.pooledTransactions, _): TransactionGossipLimits().requestTimeout
            case (_, .blocks): blocks.requestTimeout
            case (_, .compactBlock): TopicLimits().wantTimeout
            case (_, .blockTransactions): blocks.transactionsTimeout
            default: nil
            }
        return limit.map { $0 - Self.way }
    }

    private mutating func hold(
        _ message: OutboundMessage, _ outgoing: OutgoingMessage, for wait: Duration
    ) -> [OutboundMessage] {
        guard held.count < Self.maxHeld else { return [message] }
        held.append(Held(message: message, connection: outgoing.connection, due: outgoing.now + wait))
        return []
    }

    private mutating func exaggerated(_ range: BlockRange) -> BlockRange {
        BlockRange(earliest: range.earliest, latest: range.latest &+ Self.lead, latestHash: falseHash())
    }

    private mutating func falseHash() -> Hash32 {
        let bytes = random.bytes(Hash32.byteCount)
        return Hash32(filledBy: { $0.copyBytes(from: bytes) })
    }
}
