package import Chain
package import DevP2P
package import EthWire
package import Primitives
package import RLP

/// The messages of `gossip/1` that concern blocks.
///
///     0   Subscribe         [[number, name], …]
///     8   NewBlockHashes    [[hash, number], …]
///     9   CompactBlock      [header, total-difficulty, …]
///     12  GetBlocks         [request-id, [hash, …]]
///     13  Blocks            [request-id, [[block, total-difficulty], …]]
package enum EarlierGossipMessage: CapabilityMessage {
    /// The sender subscribes to blocks.
    case subscribe
    case announced([BlockID])
    /// A block in compact form, of which only the header is read.
    case pushed(Header, totalDifficulty: UInt256)
    case getBlocks(requestID: UInt64, [Hash32])
    case blocks(requestID: UInt64, [WholeBlock])
    /// A message about something else. It is never sent.
    case other(id: UInt8)

    package static let reservedIDs: UInt8 = 14

    /// The topic whose messages are blocks. Each side gives it the number 0.
    private static let blockTopic = "starling/blocks"

    package static func traceName(of id: UInt8) -> String? {
        [0: "Subscribe", 8: "NewBlockHashes", 9: "CompactBlock", 12: "GetBlocks", 13: "Blocks"][id]
    }

    package var id: UInt8 {
        switch self {
        case .subscribe: 0
        case .announced: 8
        case .pushed: 9
        case .getBlocks: 12
        case .blocks: 13
        case .other(let id): id
        }
    }

    package static func use(of id: UInt8) -> MessageUse {
        switch id {
        case 8, 9: .gossip
        case 10, 12: .request
        default: .other
        }
    }

    package var uploadClass: UploadClass { if case .blocks = self { .relay } else { .control } }

    package func encode(into writer: inout RLPWriter) {
        switch self {
        case .subscribe:
            writer.list { list in
                list.list { topic in
                    topic.write(UInt64(0))
                    topic.write(Array(Self.blockTopic.utf8))
                }
            }
        case .announced(let blocks): writer.write(list: blocks)
        case .pushed(let header, let totalDifficulty):
            writer.list { list in
                list.write(header)
                list.write(totalDifficulty)
            }
        case .getBlocks(let id, let hashes):
            writer.list { list in
                list.write(id)
                list.write(list: hashes)
            }
        case .blocks(let id, let blocks):
            writer.list { list in
                list.write(id)
                list.write(list: blocks)
            }
        case .other: writer.writeEmptyList()
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        do {
            var reader = RLPReader(ignoringPadding: payload)
            self = try Self.read(id, &reader)
        } catch {
            throw WireError(error)
        }
    }

    private static func read(_ id: UInt8, _ reader: inout RLPReader) throws(RLPError) -> Self {
        switch id {
        case 0: return .subscribe
        case 8: return .announced(try reader.readList(limit: BlocksMessageLimits.maxAnnounced))
        case 9:
            var list = try reader.readList()
            let header = try list.readRaw()
            guard header.count <= EthLimits.maxHeaderBytes else { throw .tooMany(limit: EthLimits.maxHeaderBytes) }
            return .pushed(try Header(rlp: header), totalDifficulty: try list.read())
        case 12:
            var list = try reader.readList()
            return .getBlocks(requestID: try list.read(), try list.readList(limit: BlocksMessageLimits.maxRequested))
        case 13:
            var list = try reader.readList()
            return .blocks(requestID: try list.read(), try list.readList(limit: BlocksMessageLimits.maxRequested))
        default: return .other(id: id)
        }
    }
}

/// A block whose body is still encoded, with the total difficulty that its sender claims: the content of NewBlock.
package struct WholeBlock: Sendable {
    package let block: EncodedBlock
    package let totalDifficulty: UInt256

    package init(_ block: EncodedBlock, totalDifficulty: UInt256) {
        self.block = block
        self.totalDifficulty = totalDifficulty
    }
}

extension WholeBlock: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            list.write(block)
            list.write(totalDifficulty)
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list = try reader.readList()
        block = try EncodedBlock(from: &list)
        totalDifficulty = try list.read()
        try list.expectEnd()
    }
}
