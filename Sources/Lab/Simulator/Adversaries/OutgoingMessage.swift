import StarlingBlocks
public import StarlingDevP2P
package import StarlingEthWire
package import StarlingGossip
public import StarlingSansIO
import StarlingTopics

/// A message that a misbehaving node is about to send.
public struct OutgoingMessage: Sendable {
    /// The encoded message.
    public let message: OutboundMessage
    /// The capability that the message belongs to.
    public let capability: CapabilityName
    /// The connection that it is sent on.
    public let connection: ConnectionID
    /// The time on the node's clock.
    public let now: Instant

    /// The id, if it is a message of `eth`; else nil.
    package var ethID: EthMessageID? { capability.name == "eth" ? EthMessageID(rawValue: message.id) : nil }

    /// The id, if it is a message of `blocks/1`; else nil.
    package var blocksID: BlocksMessageID? {
        capability == BlockGossip.name ? BlocksMessageID(rawValue: message.id) : nil
    }

    private var topicsKind: Topics2Message.Kind? {
        capability == Topics2Capability.name ? Topics2Message.Kind(rawValue: message.id) : nil
    }

    private var piecesKind: PiecesMessage.Kind? {
        capability == PiecesCapability.name ? PiecesMessage.Kind(rawValue: message.id) : nil
    }

    /// Whether the message carries a payload, such as a block or transactions, as opposed to announcing or requesting
    /// one.
    var isContent: Bool {
        if let piecesKind { return piecesKind == .piece }
        return ethID?.isContent ?? blocksID?.isContent ?? (topicsKind == .publish || topicsKind == .part)
    }

    /// Whether it only announces something.
    var isAnnouncement: Bool {
        if capability == TxIDsCapability.name { return message.id == TxIDsMessage.newIDsID }
        if let piecesKind { return piecesKind == .manifest || piecesKind == .have }
        return ethID?.isAnnouncement ?? blocksID.map { $0 == .newBlockHashes } ?? (topicsKind == .have)
    }

    /// The decoded message, if it is one of `eth`; else nil.
    package var eth: EthMessage? {
        guard capability.name == "eth", let rlp = message.rlp else { return nil }
        return try? EthMessage(id: message.id, payload: rlp[...], version: capability.version)
    }

    /// The decoded message, if it is one of `blocks/1`; else nil.
    package var blocks: BlocksMessage? {
        guard capability == BlockGossip.name, let rlp = message.rlp else { return nil }
        return try? BlocksMessage(id: message.id, payload: rlp[...])
    }

    /// The decoded message, if it is one of `topics/2`; else nil.
    var topics: Topics2Message? {
        guard capability == Topics2Capability.name, let rlp = message.rlp else { return nil }
        return try? Topics2Message(id: message.id, payload: rlp[...])
    }

    /// The decoded message, if it is one of `st.piece/1`; else nil.
    var pieces: PiecesMessage? {
        guard capability == PiecesCapability.name, let rlp = message.rlp else { return nil }
        return try? PiecesMessage(id: message.id, payload: rlp[...])
    }

    /// Another message of `eth` to send instead.
    package func replaced(by eth: EthMessage) -> OutboundMessage {
        OutboundMessage(eth, version: capability.version, capability: message.capability)
    }

    /// Another message of the same capability to send instead, for capabilities with one version.
    public func replaced(by other: some CapabilityMessage) -> OutboundMessage {
        OutboundMessage(other, capability: message.capability)
    }

    /// An announcement to send instead of the content; nil for a message without content to announce.
    public var announcement: OutboundMessage? {
        switch (eth, blocks) {
        case (.transactions(let list), _):
            guard let transactions = try? list.decoded() else { return nil }
            return replaced(
                by: .newPooledTransactionHashes(
                    TransactionAnnouncements(transactions.map(TransactionAnnouncements.Entry.init))))
        case (_, .compactBlock(let block)):
            let block = BlockID(number: block.header.number, hash: block.header.hash)
            return replaced(by: BlocksMessage.newBlockHashes([block]))
        default: return nil
        }
    }
}

/// A message that a misbehaving node has received.
public struct IncomingMessage: Sendable {
    /// The capability that the message belongs to.
    public let capability: CapabilityName
    /// The id of the message, relative to the capability.
    public let id: UInt8
    /// The payload after decompression.
    public let payload: [UInt8]
    /// The connection that it arrived on.
    public let connection: ConnectionID
    /// The time on the node's clock.
    public let now: Instant

    /// The id, if it is a message of `eth`; else nil.
    package var ethID: EthMessageID? { capability.name == "eth" ? EthMessageID(rawValue: id) : nil }
    /// The id, if it is a message of `blocks/1`; else nil.
    package var blocksID: BlocksMessageID? { capability == BlockGossip.name ? BlocksMessageID(rawValue: id) : nil }

    /// The decoded message, if it is one of `eth`; else nil.
    package var eth: EthMessage? {
        capability.name == "eth" ? try? EthMessage(id: id, payload: payload[...], version: capability.version) : nil
    }

    /// The decoded message, if it is one of `blocks/1`; else nil.
    package var blocks: BlocksMessage? {
        capability == BlockGossip.name ? try? BlocksMessage(id: id, payload: payload[...]) : nil
    }
}

extension EthMessageID {
    /// Whether the message carries blocks or transactions, or is a response.
    var isContent: Bool {
        switch self {
        case .transactions, .newBlock: true
        default: isAnswer
        }
    }

    /// Whether it is a response to a request.
    var isAnswer: Bool {
        switch self {
        case .blockHeaders, .blockBodies, .pooledTransactions, .receipts: true
        default: false
        }
    }

    /// Whether it only announces something.
    var isAnnouncement: Bool {
        switch self {
        case .newBlockHashes, .newPooledTransactionHashes, .blockRangeUpdate: true
        default: false
        }
    }
}

extension BlocksMessageID {
    var isContent: Bool {
        switch self {
        case .compactBlock, .blockTransactions, .blocks: true
        case .graft, .prune, .want, .dontWant, .newBlockHashes, .getBlockTransactions, .getBlocks: false
        }
    }
}
