package import StarlingBlocks
package import StarlingEthCrypto
package import StarlingPrimitives
package import StarlingSansIO

/// The first entry of a recording: everything needed to open the same node. Private keys are included only on request.
package struct RecordingHeader {
    /// The name and version of the binary that wrote the recording.
    package let program: String
    /// When the node was opened.
    package let start: Instant
    package let node: PublicKey
    /// The validator key; nil if the node didn't produce blocks.
    package let signer: PublicKey?
    /// The private keys of node and validator; empty unless requested.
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

    /// Derives the node's random generator. A stored seed would reveal the discv5 session keys and every future random choice
    /// of the running node, so the file contains only a salt, which is useless without the node key.
    func random(_ key: PrivateKey) -> NodeRandom {
        NodeRandom(key: Keccak256.hash(Array("starling record seed".utf8) + key.bytes + salt.bytes).bytes)
    }
}

extension RecordingHeader: Field {
    func write(to out: FieldWriter) {
        out.put(program).put(start).put(node).put(signer).put(keys).put(salt).bytes(configuration).put(hosts)
    }

    static func read(from fields: inout FieldReader) throws(MalformedField) -> Self {
        try Self(
            program: fields.take(), start: fields.take(), node: fields.take(), signer: fields.take(PublicKey?.self),
            keys: fields.take(), salt: fields.take(), configuration: fields.bytes(), hosts: fields.take())
    }
}
