package import StarlingDevP2P
package import StarlingRLP

/// The messages of `st.piece/1` (docs/specs/pieces-1.md).
package enum PiecesMessage: CapabilityMessage, Hashable {
    package enum Kind: UInt8, CaseIterable, Sendable {
        case subscribe, unsubscribe, ping, pong, manifest, piece, have, want
    }

    case subscribe(PieceChannel, stripes: PieceSet)
    case unsubscribe(PieceChannel)
    case ping(UInt64)
    case pong(UInt64)
    case manifest(PieceManifest)
    case piece(TopicMessageID, index: Int, hops: UInt8, ArraySlice<UInt8>)
    case have(TopicMessageID, PieceSet)
    case want(TopicMessageID, PieceSet)

    package static let reservedIDs: UInt8 = UInt8(Kind.allCases.count)

    package static func traceName(of id: UInt8) -> String? { traceName(ofCase: Kind(rawValue: id)) }

    package var id: UInt8 { kind.rawValue }

    private var kind: Kind {
        switch self {
        case .subscribe: .subscribe
        case .unsubscribe: .unsubscribe
        case .ping: .ping
        case .pong: .pong
        case .manifest: .manifest
        case .piece: .piece
        case .have: .have
        case .want: .want
        }
    }

    /// Only pieces wait for the upload limit, so a manifest always precedes its pieces.
    package var uploadClass: UploadClass { kind == .piece ? .relay : .control }

    package static func use(of id: UInt8) -> MessageUse {
        switch Kind(rawValue: id) {
        case .manifest, .piece, .have: .gossip
        case .want: .request
        case .subscribe, .unsubscribe, .ping, .pong, nil: .other
        }
    }

    package func encode(into writer: inout RLPWriter) {
        if case .manifest(let manifest) = self { return writer.write(manifest) }
        writer.list { list in
            switch self {
            case .subscribe(let channel, let stripes):
                list.write(channel.hash)
                list.write(stripes.rawValue)
            case .unsubscribe(let channel): list.write(channel.hash)
            case .ping(let nonce), .pong(let nonce): list.write(nonce)
            case .piece(let id, let index, let hops, let bytes):
                list.write(id)
                list.write(UInt64(index))
                list.write(hops)
                list.write(bytes)
            case .have(let id, let pieces), .want(let id, let pieces):
                list.write(id)
                list.write(pieces.rawValue)
            case .manifest: break
            }
        }
    }

    package init(id: UInt8, payload: ArraySlice<UInt8>) throws(WireError) {
        guard let kind = Kind(rawValue: id) else { throw .unknownMessageID(id) }
        var reader: RLPReader = RLPReader(ignoringPadding: payload)
        do throws(RLPError) { self = try Self.read(kind, &reader) } catch { throw WireError(error) }
    }

    private static func read(_ kind: Kind, _ reader: inout RLPReader) throws(RLPError) -> Self {
        if kind == .manifest { return .manifest(try reader.read()) }
        var list: RLPReader = try reader.readList()
        let message: Self
        switch kind {
        case .subscribe:
            message = .subscribe(PieceChannel(hash: try list.read()), stripes: PieceSet(rawValue: try list.read()))
        case .unsubscribe: message = .unsubscribe(PieceChannel(hash: try list.read()))
        case .ping: message = .ping(try list.read())
        case .pong: message = .pong(try list.read())
        case .have: message = .have(try list.read(), PieceSet(rawValue: try list.read()))
        case .want: message = .want(try list.read(), PieceSet(rawValue: try list.read()))
        case .piece, .manifest:
            let (id, index, hops): (TopicMessageID, UInt8, UInt8) = try (list.read(), list.read(), list.read())
            guard index < PieceSet.capacity else { throw .invalidValue }
            message = .piece(id, index: Int(index), hops: hops, try list.readBytes(limit: PieceLayout.maxPieceBytes))
        }
        try list.expectEnd()
        return message
    }
}
