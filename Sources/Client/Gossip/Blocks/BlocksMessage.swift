package import StarlingBlocks
package import StarlingDevP2P
package import StarlingEthWire
package import StarlingPrimitives
package import StarlingRLP
package import StarlingTopics

/// The messages of `blocks/1` (docs/specs/blocks-1.md).
///
///     0   Graft                 []                          the sender has added the receiver to its mesh
///     1   Prune                 [seconds, [[ip, port, key], …]]   it has removed the receiver; other peers to try
///     2   Want                  [id, …]                     requests announced blocks
///     3   DontWant              [id, …]                     blocks that the sender already has
///     4   NewBlockHashes        [[hash, number], …]         blocks that the sender can serve
///     5   CompactBlock          [header, total-difficulty, nonce, ids, [[index, transaction], …], body, repair?]
///     6   GetBlockTransactions  [request-id, hash, indices]
///     7   BlockTransactions     [request-id, [transaction, …]]
///     8   GetBlocks             [request-id, [hash, …]]
///     9   Blocks                [request-id, [[block, total-difficulty], …]]
///
/// An id is the first 16 bytes of a block's hash.
package enum BlocksMessage: CapabilityMessage {
    case graft
    case prune(MeshPrune)
    case want([TopicMessageID])
    case dontWant([TopicMessageID])
    case newBlockHashes([BlockID])
    case compactBlock(CompactBlock)
    case getBlockTransactions(requestID: UInt64, Hash32, TransactionIndices)
    case blockTransactions(requestID: UInt64, EncodedList<Transaction>)
    case getBlocks(requestID: UInt64, [Hash32])
    case blocks(requestID: UInt64, EncodedList<GossipBlock>)

    package static let reservedIDs = UInt8(BlocksMessageID.allCases.count)

    package static func traceName(of id: UInt8) -> String? { traceName(ofCase: BlocksMessageID(rawValue: id)) }

    package var traceSummary: String? {
        switch self {
        case .compactBlock(let block): TraceText.block(block.header.number, block.header.hash)
        case .newBlockHashes(let blocks): TraceText.blocks(blocks)
        case .blockTransactions(let id, let list): TraceText.response(list.count, to: id)
        case .blocks(let id, let list): TraceText.response(list.count, to: id)
        case .graft, .prune, .want, .dontWant, .getBlockTransactions, .getBlocks: nil
        }
    }

    package var id: UInt8 { messageID.rawValue }

    private var messageID: BlocksMessageID {
        switch self {
        case .graft: .graft
        case .prune: .prune
        case .want: .want
        case .dontWant: .dontWant
        case .newBlockHashes: .newBlockHashes
        case .compactBlock: .compactBlock
        case .getBlockTransactions: .getBlockTransactions
        case .blockTransactions: .blockTransactions
        case .getBlocks: .getBlocks
        case .blocks: .blocks
        }
    }
}

extension BlocksMessage: MeshControl {
    package static func graft(of topic: Int) -> Self { .graft }

    package static func prune(of topic: Int, _ prune: MeshPrune) -> Self { .prune(prune) }
}

extension BlocksMessage {
    /// Announcements and requests are control traffic. Content is relay traffic, which may wait if upload is limited.
    package var uploadClass: UploadClass {
        switch self {
        case .graft, .prune, .want, .dontWant, .newBlockHashes, .getBlockTransactions, .getBlocks: .control
        case .compactBlock, .blockTransactions, .blocks: .relay
        }
    }

    /// Mesh control and responses are neither gossip nor requests.
    package static func use(of id: UInt8) -> MessageUse {
        switch BlocksMessageID(rawValue: id) {
        case .newBlockHashes, .compactBlock: .gossip
        case .want, .getBlockTransactions, .getBlocks: .request
        case .graft, .prune, .dontWant, .blockTransactions, .blocks, nil: .other
        }
    }
}

extension BlocksMessage {
    package func encode(into writer: inout RLPWriter) {
        switch self {
        case .graft: writer.writeEmptyList()
        case .prune(let prune): writer.list { prune.encodeFields(to: &$0) }
        case .want(let ids), .dontWant(let ids): writer.write(list: ids)
        case .newBlockHashes(let blocks): writer.write(list: blocks)
        case .compactBlock(let block): writer.write(block)
        case .getBlockTransactions(let id, let hash, let indices):
            writer.list { list in
                list.write(id)
                list.write(hash)
                list.write(indices.bytes)
            }
        case .blockTransactions(let id, let transactions):
            writer.list { list in
                list.write(id)
                list.write(transactions)
            }
        case .getBlocks(let id, let hashes):
            writer.list { list in
                list.write(id)
                list.write(list: hashes)
            }
        case .blocks(let id, let blocks):
            writer.list { list in
                list.write(id)
                list.write(blocks)
            }
        }
    }

    /// Counts are checked before anything is decoded. Blocks and transactions in responses stay encoded.
    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard let messageID = BlocksMessageID(rawValue: id) else { throw .unknownMessageID(id) }
        do {
            var reader = RLPReader(ignoringPadding: payload)
            self = try Self.read(messageID, &reader)
        } catch {
            throw WireError(error)
        }
    }

    private static func read(_ id: BlocksMessageID, _ reader: inout RLPReader) throws(RLPError) -> Self {
        switch id {
        case .want: return .want(try reader.readList(limit: TopicLimits.maxIDs))
        case .dontWant: return .dontWant(try reader.readList(limit: TopicLimits.maxIDs))
        case .newBlockHashes: return .newBlockHashes(try reader.readList(limit: BlocksMessageLimits.maxAnnounced))
        case .compactBlock: return .compactBlock(try reader.read())
        case .graft, .prune, .getBlockTransactions, .blockTransactions, .getBlocks, .blocks:
            var list = try reader.readList()
            let message = try readFields(of: id, &list)
            try list.expectEnd()
            return message
        }
    }

    private static func readFields(of id: BlocksMessageID, _ list: inout RLPReader) throws(RLPError) -> Self {
        switch id {
        case .graft: .graft
        case .prune: .prune(try MeshPrune(fieldsFrom: &list))
        case .getBlockTransactions:
            .getBlockTransactions(
                requestID: try list.read(), try list.read(),
                try TransactionIndices(bytes: try list.readBytes(limit: TransactionIndices.maxBytes)))
        case .blockTransactions:
            .blockTransactions(
                requestID: try list.read(), try EncodedList(from: &list, limit: EthLimits.maxBlockTransactions))
        case .getBlocks:
            .getBlocks(requestID: try list.read(), try list.readList(limit: BlocksMessageLimits.maxRequested))
        default:
            .blocks(
                requestID: try list.read(), try EncodedList(from: &list, limit: BlocksMessageLimits.maxRequested))
        }
    }
}
