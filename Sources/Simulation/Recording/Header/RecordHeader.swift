package import Chain
package import EthCrypto
package import Primitives
package import SansIO

/// The first entry of a record: all that is needed to open the same node, except keys that weren't asked for.
package struct RecordHeader {
    /// Name and version of the program that has recorded.
    package let program: String
    /// When the node was opened.
    package let start: Instant
    package let node: PublicKey
    /// The key with which the node made blocks; nil if it made none.
    package let signer: PublicKey?
    /// The private keys of both, or none.
    package let keys: [PrivateKey]
    let salt: Hash32
    /// `NodeConfiguration.recorded`.
    let configuration: [UInt8]
    let hosts: [RecordedHost]

    /// The genesis of the node's chain; nil if it had none.
    package var genesis: Genesis? {
        for case .chain(let chain) in hosts { return chain.genesis }
        return nil
    }

    /// The node's randomness. A seed in the file would give its reader the keys of discv5's sessions, and each choice that the
    /// running node will make. So the file has a salt, which is of no use without the node's key.
    func random(_ key: PrivateKey) -> NodeRandom {
        NodeRandom(key: Keccak256.hash(Array("starling record seed".utf8) + key.bytes + salt.bytes).bytes)
    }
}

extension RecordHeader: Field {
    func write(to out: FieldWriter) {
        out.put(program).put(start).put(node).put(signer).put(keys).put(salt).bytes(configuration).put(hosts)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(
            program: fields.take(), start: fields.take(), node: fields.take(), signer: fields.take(PublicKey?.self),
            keys: fields.take(), salt: fields.take(), configuration: fields.bytes(), hosts: fields.take())
    }
}
