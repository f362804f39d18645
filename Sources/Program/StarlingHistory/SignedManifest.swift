import Files
import Foundation
import Primitives
import StarlingBencode
import StarlingDHT
import StarlingTorrent

/// A manifest on disk, with the signed value that points a name to it. Whoever has both can keep the name alive.
struct SignedManifest: Sendable {
    static let fileName: String = "starling-history.manifest"

    let value: SignedValue
    let manifest: HistoryManifest
    let metainfo: Metainfo

    /// Reads the downloaded manifest of a value.
    init(_ value: SignedValue, in directory: HistoryDirectory) throws {
        let hash: Hash20 = try Self.infoHash(in: value)
        let folder: String = directory.path(.manifests, hash.hex)
        manifest = try HistoryManifest(decoding: HistoryDirectory.smallFile("\(folder)/\(Self.fileName)") ?? [])
        (self.value, metainfo) = (value, try Metainfo.ofFile(Self.fileName, in: folder))
        guard metainfo.infoHash == hash else {
            throw HistoryError.invalid("the manifest doesn't have the info hash \(hash): report this to its publisher")
        }
    }

    /// Writes and signs a manifest.
    init(_ manifest: HistoryManifest, key: DHTSigningKey, after previous: SignedValue?, in directory: HistoryDirectory)
        throws
    {
        let bytes: [UInt8] = manifest.encoded
        guard bytes.count <= HistoryManifest.maxBytes else {
            throw HistoryError.local(
                "the manifest has \(bytes.count) bytes, and the limit is \(HistoryManifest.maxBytes): use more blocks per file"
            )
        }
        try directory.write(bytes, as: Self.fileName, in: .scratch)
        let hash: Hash20 = try Metainfo.ofFile(Self.fileName, in: directory.path(.scratch)).infoHash
        try Folder.make(directory.path(.manifests, hash.hex))
        try directory.write(bytes, as: "\(hash.hex)/\(Self.fileName)", in: .manifests)
        // With the time as its floor, the number also rises if only the key was restored from a backup.
        let sequence: Int64 = max(min(previous?.sequence ?? 0, .max - 1) + 1, Int64(Date().timeIntervalSince1970))
        try self.init(
            key.sign(bencoded: Bencode(["ih": .bytes(hash.bytes)]).encoded, salt: [], sequence: sequence), in: directory
        )
    }

    /// Returns what `share` has stored for a name; nil if it is missing or damaged.
    static func stored(_ name: HistoryName, in directory: HistoryDirectory) -> SignedManifest? {
        storedValue(name, in: directory).flatMap { try? SignedManifest($0, in: directory) }
    }

    /// Deletes the manifests that no stored name points to, except one that is being downloaded.
    static func prune(_ directory: HistoryDirectory, except pending: Hash20? = nil) throws {
        let values: [SignedValue] = directory.names(in: .names).compactMap {
            HistoryName($0).flatMap { storedValue($0, in: directory) }
        }
        try directory.keep(
            only: (values.map { try? infoHash(in: $0) } + [pending]).compactMap { $0?.hex }, in: .manifests)
    }

    private static func storedValue(_ name: HistoryName, in directory: HistoryDirectory) -> SignedValue? {
        guard let record = HistoryDirectory.smallFile(directory.path(.names, name.description)),
            let fields = try? BencodeReader.parse(record[...]), let sequence = fields["seq"]?.integer,
            let bencoded = fields["v"]?.bytes, let signature = fields["sig"]?.bytes
        else { return nil }
        return SignedValue(
            publicKey: name.publicKey, salt: [], sequence: sequence, bencoded: bencoded, signature: signature)
    }

    static func infoHash(in value: SignedValue) throws(HistoryError) -> Hash20 {
        guard let hash = (try? BencodeReader.parse(value.bencoded[...]))?["ih"]?.bytes.flatMap({ Hash20($0) }) else {
            throw .invalid("the name doesn't point to a torrent: check the name with its publisher")
        }
        return hash
    }

    /// Stores the signed value, seeds the manifest in place of the previous one, and publishes the value.
    func share(replacing previous: SignedManifest?, _ context: HistoryContext) async throws {
        let record: Bencode = Bencode([
            "seq": .integer(value.sequence), "v": .bytes(value.bencoded), "sig": .bytes(value.signature),
        ])
        try context.directory.write(record.encoded, as: value.publicKey.hex, in: .names)
        try await context.network.seed(metainfo, from: context.directory.path(.manifests, metainfo.infoHash.hex))
        if let old = previous?.metainfo.infoHash, old != metainfo.infoHash { await context.network.remove(old) }
        try Self.prune(context.directory)
        do {
            try await context.network.publish(value)
        } catch {
            try Task.checkCancellation()
            context.report(.warning("the name isn't stored in the DHT yet, and will be published again: \(error)"))
        }
    }
}
