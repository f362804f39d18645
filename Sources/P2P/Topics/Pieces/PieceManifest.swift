package import StarlingDevP2P
package import StarlingEthCrypto
package import StarlingPrimitives
package import StarlingRLP

/// A publisher's signed list of the piece hashes of one payload.
///
///     [channel, subject, timestamp, size, [hash, …], signature]
package struct PieceManifest: Hashable, Sendable {
    package let channel: PieceChannel
    /// The ID of the payload in `blocks/1` or `topics/2`, as claimed by the publisher.
    package let subject: TopicMessageID
    /// The Unix time of publication, in seconds. It limits replays.
    package let timestamp: UInt64
    package let layout: PieceLayout
    package let hashes: [Hash32]
    package let signature: Signature
    /// The signed hash, which covers all other fields.
    private let digest: Hash32

    /// Splits a payload and signs its manifest. Returns nil for an empty or oversized payload.
    package init?(
        payload: [UInt8], on channel: PieceChannel, subject: TopicMessageID, timestamp: UInt64, key: PrivateKey
    ) {
        guard let layout = PieceLayout(payloadBytes: payload.count) else { return nil }
        (self.channel, self.subject, self.timestamp, self.layout) = (channel, subject, timestamp, layout)
        hashes = payload.withUnsafeBytes { Keccak256.hashes(of: (0..<layout.count).map(layout.range), in: $0) }
        digest = Self.digest(channel, subject, timestamp, layout, hashes)
        signature = key.sign(digest)
    }

    /// Identifies the transfer in Piece, Have and Want.
    package var id: TopicMessageID { TopicMessageID(prefixOf: digest) }

    /// Recovers the signer's address; nil if the signature is invalid.
    package func publisher() -> Address? { (try? signature.recover(digest))?.address }

    package func matches(_ piece: ArraySlice<UInt8>, at index: Int) -> Bool {
        hashes.indices.contains(index) && piece.count == layout.range(of: index).count
            && piece.withUnsafeBytes { Keccak256.hash($0) } == hashes[index]
    }

    /// Returns the hash to sign. Its prefix separates the domain: it isn't valid RLP for a header, transaction or vote,
    /// so the signature can't be reused for one of those.
    private static func digest(
        _ channel: PieceChannel, _ subject: TopicMessageID, _ timestamp: UInt64, _ layout: PieceLayout,
        _ hashes: [Hash32]
    ) -> Hash32 {
        var writer: RLPWriter = RLPWriter(prefix: Array("pieces/1 manifest".utf8))
        writer.list { writeSignedFields(channel, subject, timestamp, layout, hashes, to: &$0) }
        return Keccak256.hash(writer.bytes)
    }

    private static func writeSignedFields(
        _ channel: PieceChannel, _ subject: TopicMessageID, _ timestamp: UInt64, _ layout: PieceLayout,
        _ hashes: [Hash32], to list: inout RLPWriter
    ) {
        list.write(channel.hash)
        list.write(subject)
        list.write(timestamp)
        list.write(UInt64(layout.payloadBytes))
        list.write(list: hashes)
    }
}

extension PieceManifest: RLPEncodable, RLPDecodable {
    package func encode(to writer: inout RLPWriter) {
        writer.list { list in
            Self.writeSignedFields(channel, subject, timestamp, layout, hashes, to: &list)
            list.write(signature.bytes)
        }
    }

    package init(from reader: inout RLPReader) throws(RLPError) {
        var list: RLPReader = try reader.readList()
        channel = PieceChannel(hash: try list.read())
        subject = try list.read()
        timestamp = try list.read()
        let size: UInt64 = try list.read()
        hashes = try list.readList(limit: PieceSet.capacity)
        guard let layout = PieceLayout(payloadBytes: Int(clamping: size)), layout.count == hashes.count,
            let signature = Signature(try list.readBytes())
        else { throw .invalidValue }
        try list.expectEnd()
        (self.layout, self.signature) = (layout, signature)
        digest = Self.digest(channel, subject, timestamp, layout, hashes)
    }
}
