import StarlingBlocks
public import StarlingConsensusAPI
public import StarlingDevP2P
import StarlingEthCrypto
import StarlingPrimitives
public import StarlingRLP

/// An `istanbul/100` message, in Besu's wire format.
///
/// Only the height, round and signature are decoded. The rest, which may be a whole block, stays encoded until
/// `MessageCheck` has verified that a validator signed it.
public struct QBFTMessage: CapabilityMessage, RoundMessage, Hashable, CustomStringConvertible {
    /// The messages of QBFT. The other ids belong to older protocols.
    enum Kind: UInt8 {
        /// `[signed [height, round, block], [round change, ...], [prepare, ...]]`
        case proposal = 0x12
        /// `signed [height, round, digest]`
        case prepare = 0x13
        /// `signed [height, round, digest, seal]`
        case commit = 0x14
        /// `[signed [height, round, [prepared round, digest]], block, [prepare, ...]]`
        case roundChange = 0x15

        /// Whether unsigned fields follow the signed ones.
        var isWrapped: Bool { self == .proposal || self == .roundChange }

        /// Recovers the signer of encoded fields; nil if the signature is invalid. As in Besu, a high `s` is invalid,
        /// because one message would otherwise have two signatures.
        func author(of encoded: ArraySlice<UInt8>, _ signature: Signature) -> Address? {
            signature.signer(of: signingHash(encoded))
        }

        /// The signature covers the id of the message: `[id, content]`.
        func signingHash(_ encoded: ArraySlice<UInt8>) -> Hash32 {
            var writer = RLPWriter()
            writer.list { list in
                list.write(rawValue)
                list.writeRaw(encoded)
            }
            return Keccak256.hash(writer.bytes)
        }
    }

    public static let reservedIDs: UInt8 = 22
    public static let steps = [Kind.roundChange, .proposal, .prepare, .commit].map(\.rawValue)

    /// Besu's rounds have 31 bits.
    private static let maxRound = UInt64(Int32.max)

    public let id: UInt8
    /// The number of the block being decided.
    public let height: UInt64
    /// The message's round; for a round change, the target round.
    public let round: UInt64
    /// The author's signature; nil for a message of an older protocol.
    let signature: Signature?
    /// One RLP item.
    private(set) var payload: [UInt8]

    var kind: Kind? { Kind(rawValue: id) }

    /// Decodes the proposed or prepared block, if there is one.
    var block: Block? {
        var reader = RLPReader(payload)
        guard kind?.isWrapped == true, var list = try? reader.readList(), var signed = try? list.readList() else {
            return nil
        }
        return kind == .proposal ? try? signed.read(Proposal.self).block : try? list.read(Block.self)
    }

    public static func traceName(of id: UInt8) -> String? {
        switch Kind(rawValue: id) {
        case .proposal: "Proposal"
        case .prepare: "Prepare"
        case .commit: "Commit"
        case .roundChange: "RoundChange"
        case nil: nil
        }
    }

    /// It names the author, because peers forward other validators' messages.
    public var traceSummary: String? {
        var reader = RLPReader(payload)
        guard let kind, let signature, var list = try? reader.readList(),
            var signed = kind.isWrapped ? try? list.readList() : list, let content = try? signed.readRaw()
        else { return nil }
        let author = kind.author(of: content, signature).map { "\($0)".prefix(8) } ?? "nobody"
        return "block \(height) by \(author), round \(round)"
    }

    public var description: String { "\(kind.map { "\($0)" } ?? "older") of block \(height), round \(round)" }

    /// Creates a message of signed fields, and unsigned ones if its kind has them.
    init<Content: SignedContent>(_ signed: Signed<Content>, _ others: (inout RLPWriter) -> Void = { _ in }) {
        var writer = RLPWriter()
        if Content.kind.isWrapped {
            writer.list { list in
                list.write(signed)
                others(&list)
            }
        } else {
            writer.write(signed)
        }
        (id, payload, signature) = (Content.kind.rawValue, writer.bytes, signed.signature)
        (height, round) = (signed.content.height, signed.content.round)
    }

    public init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard id < Self.reservedIDs else { throw .unknownMessageID(id) }
        self.id = id
        guard let kind = Kind(rawValue: id) else {
            (height, round, signature, self.payload) = (0, 0, nil, [])
            return
        }
        do throws(RLPError) {
            var reader = RLPReader(payload)
            var list = try reader.readList()
            var signed = kind.isWrapped ? try list.readList() : list
            var content = try signed.readList()
            (height, round) = (try content.read(), try content.read())
            signature = Signature(try signed.readBytes())
        } catch {
            throw .malformed(error)
        }
        guard signature != nil, round <= Self.maxRound else { throw .ruleBroken }
        self.payload = Array(payload)
    }

    public func encode(into writer: inout RLPWriter) { writer.writeRaw(payload) }

    /// The round change in the format of Besu 26.1 and later: with an element for the prepared block's access list,
    /// which is always empty here. Other messages are the same in both formats.
    var withAccessList: QBFTMessage { roundChange(itemCount: 4) }

    /// The round change in the format of older Besu versions, which reject the newer one.
    var withoutAccessList: QBFTMessage { roundChange(itemCount: 3) }

    /// - Parameter itemCount: 4 with an element for the access list, which comes third, otherwise 3.
    private func roundChange(itemCount: Int) -> QBFTMessage {
        var reader = RLPReader(payload)
        guard kind == .roundChange, var list = try? reader.readList(), let count = try? list.countItems(),
            count != itemCount, let signed = try? list.readRaw(), let block = try? list.readRaw()
        else { return self }
        if count > itemCount { _ = try? list.skip() }
        var message = self
        var writer = RLPWriter()
        writer.list { writer in
            for item in [signed, block, count < itemCount ? [0x80] : [], list.remaining] { writer.writeRaw(item) }
        }
        message.payload = writer.bytes
        return message
    }
}
