package import StarlingDevP2P
package import StarlingEthCrypto
package import StarlingPrimitives
import StarlingRLP

/// The content of a typed topic's message: `[nonce, values]`, followed by `[shape]` or `[shape, author, signature]`.
///
/// Earlier releases read and write only the first list. The nonce lets an application publish equal values.
package struct TopicPublication: Sendable {
    package let value: EncodedValue
    private let nonce: UInt64
    private var proof: (author: NodeID, signature: Signature)?

    package init(_ value: EncodedValue, nonce: UInt64, on topic: Topic, key: PrivateKey?) {
        self.value = value
        self.nonce = nonce
        if let key { proof = (key.publicKey.nodeID, key.sign(digest(on: topic))) }
    }

    /// Returns nil for malformed bytes.
    package init?(_ bytes: [UInt8]) {
        guard let publication = try? Self(reading: RLPReader(bytes)) else { return nil }
        self = publication
    }

    private init(reading reader: RLPReader) throws(RLPError) {
        var reader = reader
        var list = try reader.readList()
        nonce = try list.read()
        let values = Array(try list.readBytes())
        try list.expectEnd()
        guard !reader.isAtEnd else {
            value = EncodedValue(values: values, shape: [])
            return
        }
        list = try reader.readList()
        value = EncodedValue(values: values, shape: Array(try list.readBytes()))
        guard !list.isAtEnd else { return }
        // Any other encoding of a signed message would have another ID, and be delivered again.
        guard let author = NodeID(try list.readBytes()), let signature = Signature(try list.readBytes()),
            signature.hasLowS
        else { throw .invalidValue }
        try list.expectEnd()
        try reader.expectEnd()
        proof = (author, signature)
    }

    package var bytes: [UInt8] {
        var writer = RLPWriter()
        writer.list { list in
            list.write(nonce)
            list.write(value.values)
        }
        writer.list { list in
            list.write(value.shape)
            guard let proof else { return }
            list.write(proof.author.bytes)
            list.write(proof.signature.bytes)
        }
        return writer.bytes
    }

    /// Returns the signer; nil if the signature is missing, wrong, or for another topic or application.
    package func author(on topic: Topic) -> NodeID? {
        guard let proof, (try? proof.signature.recover(digest(on: topic)))?.nodeID == proof.author else { return nil }
        return proof.author
    }

    /// The prefix separates it from everything else that a node key signs.
    private func digest(on topic: Topic) -> Hash32 {
        var writer = RLPWriter(prefix: Array("topic publication".utf8))
        writer.list { list in
            list.write((topic.scope ?? "").utf8)
            list.write(topic.bytes)
            list.write(nonce)
            list.write(value.values)
            list.write(value.shape)
        }
        return Keccak256.hash(writer.bytes)
    }
}
