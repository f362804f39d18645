import StarlingEthCrypto
import StarlingNodeRecord
import StarlingPrimitives

/// An IPFS content identifier, version 1, with a SHA-256 multihash.
package struct CID: Hashable, Sendable, CustomStringConvertible {
    /// The multicodec of a block.
    enum Codec: UInt8 {
        case raw = 0x55
        case dagPB = 0x70
    }

    /// The binary form.
    let bytes: [UInt8]

    init(_ codec: Codec, block: [UInt8]) { bytes = [1, codec.rawValue, 0x12, 32] + SHA256.hash(block).bytes }

    /// The text form: multibase `b`, which is lowercase base32.
    package var description: String { "b" + BitText.base32.encode(bytes).lowercased() }
}

extension CID {
    /// Computes the CID that `ipfs add --cid-version 1` gives a file: raw leaves of 256 KiB in a balanced DAG with 174 links.
    ///
    /// - Parameter path: `-` for standard input.
    package init(ofFile path: String, progress: ArchiveProgress = { _ in true }) throws(ArchiveError) {
        self = try FileDAG.root(of: RawFile(path), progress: progress) { _, _ in }
    }
}
