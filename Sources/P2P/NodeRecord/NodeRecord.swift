import StarlingEthCrypto
public import StarlingPrimitives
import StarlingRLP

/// An Ethereum Node Record (ENR, EIP-778): key-value pairs that describe a node, signed with its key.
///
///     content = [seq, k1, v1, k2, v2, ...]
///     record  = [signature, seq, k1, v1, k2, v2, ...]
///
/// Every value of this type has a verified signature. It stores the encoding (at most 300 bytes) and finds pairs by
/// linear search. Copies are cheap because they share one reference.
public struct NodeRecord: Sendable {
    /// The maximum size of a record in bytes, list header included (EIP-778).
    public static let maxByteCount = 300

    private final class Storage: Sendable {
        let encoded: [UInt8]
        let seq: UInt64
        let publicKey: PublicKey
        let id: NodeID
        /// The offset of the first key in `encoded`.
        let pairsStart: Int
        let addresses: Addresses

        init(encoded: [UInt8], layout: Layout, publicKey: PublicKey, addresses: Addresses) {
            self.encoded = encoded
            self.publicKey = publicKey
            self.addresses = addresses
            seq = layout.seq
            pairsStart = layout.pairsStart
            id = publicKey.nodeID
        }
    }

    private let storage: Storage

    /// The RLP encoding of the signed record.
    public var encoded: [UInt8] { storage.encoded }
    /// The sequence number: of two records of one node, the one with the higher number is newer.
    public var seq: UInt64 { storage.seq }
    /// The key that signed the record.
    public var publicKey: PublicKey { storage.publicKey }
    /// The node id: the Keccak-256 hash of the public key.
    public var id: NodeID { storage.id }
    /// The pairs that say where the node is.
    var addresses: Addresses { storage.addresses }

    /// Decodes a record and verifies its signature. Trailing bytes are an error.
    ///
    /// - Complexity: one square root, one signature check and two hashes (about 40 us).
    public init(encoded bytes: some Collection<UInt8>) throws(NodeRecordError) {
        guard let shared = SharedResults.current.get() else {
            try self.init(bytes, signer: nil)
            return
        }
        self = try shared.result(for: Array(bytes)) { () throws(NodeRecordError) in try Self(bytes, signer: nil) }
    }

    /// - Parameter signer: the key that has just signed the record, whose signature needs no check; nil if others have made
    ///   the record.
    init(_ bytes: some Collection<UInt8>, signer: PublicKey?) throws(NodeRecordError) {
        guard bytes.count <= Self.maxByteCount else { throw .tooLarge(bytes.count) }
        let encoded = [UInt8](bytes)
        let layout: Layout
        do { layout = try Layout(encoded) } catch { throw .malformed(error) }
        let keys = try Self.identityPairs(encoded[layout.pairsStart...])
        guard keys.scheme.elementsEqual("v4".utf8) else { throw .unknownIdentityScheme }
        let publicKey = if let signer { signer } else { try Self.signer(of: encoded, layout, keys.publicKey) }
        storage = Storage(encoded: encoded, layout: layout, publicKey: publicKey, addresses: keys.addresses)
    }

    /// Checks the signature.
    private static func signer(
        of encoded: [UInt8], _ layout: Layout, _ compressed: ArraySlice<UInt8>
    ) throws(NodeRecordError) -> PublicKey {
        let publicKey: PublicKey
        do { publicKey = try PublicKey(compressed: compressed) } catch { throw .invalidPublicKey }
        let signature = layout.signature
        guard signature.count == 64, let r = Hash32(signature.prefix(32)), let s = Hash32(signature.suffix(32)),
            Signature(r: r, s: s, recoveryID: 0)
                .verify(contentHash(encoded[layout.contentStart...]), by: publicKey)
        else { throw .invalidSignature }
        return publicKey
    }

    /// The hash that is signed: of the list of all elements after the signature.
    static func contentHash(_ payload: ArraySlice<UInt8>) -> Hash32 {
        var writer = RLPWriter()
        writer.list { $0.writeRaw(payload) }
        return Keccak256.hash(writer.bytes)
    }

    /// Checks all keys and values, and finds the two that every record has, and those of addresses.
    private static func identityPairs(
        _ payload: ArraySlice<UInt8>
    ) throws(NodeRecordError) -> (scheme: ArraySlice<UInt8>, publicKey: ArraySlice<UInt8>, addresses: Addresses) {
        var addresses = Addresses()
        var scheme: ArraySlice<UInt8>?
        var publicKey: ArraySlice<UInt8>?
        var previous: ArraySlice<UInt8>?
        var reader = RLPReader(payload)
        while !reader.isAtEnd {
            let key: ArraySlice<UInt8>
            do { key = try reader.readBytes() } catch { throw .malformed(error) }
            if let previous, !previous.lexicographicallyPrecedes(key) { throw .unsortedKeys }
            previous = key
            guard !reader.isAtEnd else { throw .missingValue }
            let value: ArraySlice<UInt8>
            do { value = try reader.readRaw() } catch { throw .malformed(error) }
            if key.elementsEqual(Key.id.utf8) { scheme = string(value) }
            if key.elementsEqual(Key.secp256k1.utf8) { publicKey = string(value) }
            addresses.note(key, value)
        }
        guard let scheme else { throw .unknownIdentityScheme }
        guard let publicKey else { throw .invalidPublicKey }
        return (scheme, publicKey, addresses)
    }

    /// All pairs in ascending order of their keys, the values as raw RLP items.
    public var pairs: [(key: [UInt8], value: [UInt8])] {
        var result: [(key: [UInt8], value: [UInt8])] = []
        forEachPair { key, value in
            result.append((Array(key), Array(value)))
            return true
        }
        return result
    }

    /// Returns the value of `key` as a raw RLP item; nil if the key is absent.
    ///
    /// - Complexity: O(bytes of the record).
    public func value(of key: String) -> ArraySlice<UInt8>? {
        var found: ArraySlice<UInt8>?
        forEachPair { candidate, value in
            guard candidate.elementsEqual(key.utf8) else { return true }
            found = value
            return false
        }
        return found
    }

    /// Returns the value of `key` as a byte string; nil if the key is absent or its value is a list.
    public func bytes(of key: String) -> ArraySlice<UInt8>? { value(of: key).flatMap(Self.string) }

    private func forEachPair(_ body: (_ key: ArraySlice<UInt8>, _ value: ArraySlice<UInt8>) -> Bool) {
        var reader = RLPReader(encoded[storage.pairsStart...])
        // The initialiser read the same items, so neither call fails.
        while !reader.isAtEnd, let key = try? reader.readBytes(), let value = try? reader.readRaw() {
            guard body(key, value) else { return }
        }
    }

    static func string(_ item: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        var reader = RLPReader(item)
        return try? reader.readBytes()
    }

    /// The offsets of a record's parts.
    private struct Layout {
        let signature: ArraySlice<UInt8>
        let contentStart: Int
        let seq: UInt64
        let pairsStart: Int

        init(_ encoded: [UInt8]) throws(RLPError) {
            var outer = RLPReader(encoded)
            var list = try outer.readList()
            try outer.expectEnd()
            signature = try list.readBytes()
            contentStart = list.remaining.startIndex
            seq = try list.read(UInt64.self)
            pairsStart = list.remaining.startIndex
        }
    }
}

extension NodeRecord: Hashable {
    public static func == (left: Self, right: Self) -> Bool {
        left.storage === right.storage || left.encoded == right.encoded
    }

    public func hash(into hasher: inout Hasher) { encoded.withUnsafeBytes { hasher.combine(bytes: $0) } }
}
