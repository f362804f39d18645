import Foundation
import StarlingBencode
import StarlingDHT
import StarlingPrimitives
import StarlingTorrent

/// A manifest on disk, with the signed value that points a name to it. Whoever has both can keep the name alive.
struct SignedManifest: Sendable {
    let value: SignedValue
    private var file: ManifestFile

    var manifest: HistoryManifest { file.manifest }
    var infoHash: Hash20 { file.metainfo.infoHash }

    init(_ value: SignedValue, _ file: ManifestFile) {
        self.value = value
        self.file = file
    }

    /// Writes and signs a manifest.
    ///
    /// - Parameter isConfirmed: whether `previous` is known to be the name's newest value. Then the sequence number jumps to
    ///   the current time. Otherwise it rises by one, so that it loses against a newer value that this node hasn't seen.
    init(
        _ manifest: HistoryManifest, key: DHTSigningKey, after previous: SignedValue?, isConfirmed: Bool,
        in directory: HistoryDirectory
    ) throws {
        file = try ManifestFile(manifest, in: directory)
        let next = min(previous?.sequence ?? 0, .max - 1) + 1
        let sequence = isConfirmed ? max(next, Int64(Date().timeIntervalSince1970)) : next
        value = try key.sign(
            bencoded: Bencode(["ih": .bytes(file.metainfo.infoHash.bytes)]).encoded, salt: [], sequence: sequence)
    }

    /// Returns what `share` has stored for a name; nil if it is missing or damaged.
    static func stored(_ name: HistoryName, in directory: HistoryDirectory) -> SignedManifest? {
        storedValue(name, in: directory).flatMap {
            try? SignedManifest($0, ManifestFile(infoHash(in: $0), in: directory))
        }
    }

    /// Deletes the manifests that no stored name or pin points to, except one that is being downloaded.
    static func prune(_ directory: HistoryDirectory, except pending: Hash20? = nil) throws {
        let values: [SignedValue] = directory.names(in: .names).compactMap {
            HistoryName($0).flatMap { storedValue($0, in: directory) }
        }
        let named = (values.map { try? infoHash(in: $0) } + [pending]).compactMap { $0?.hex }
        let pinned = directory.names(in: .pins).map { String($0.suffix(2 * Hash20.byteCount)) }
        try directory.keep(only: named + pinned, in: .manifests)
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

    /// Stores the signed value and seeds the manifest. Later calls repair either file.
    mutating func keepSeeded(_ context: HistoryContext) async throws {
        try await file.keepSeeded(context)
        guard Self.storedValue(HistoryName(value.publicKey), in: context.directory) != value else { return }
        let record = Bencode([
            "seq": .integer(value.sequence), "v": .bytes(value.bencoded), "sig": .bytes(value.signature),
        ])
        try context.directory.write(record.encoded, as: value.publicKey.hex, in: .names)
    }

    /// Seeds the manifest in place of the previous one, and publishes the value.
    mutating func share(replacing previous: SignedManifest?, _ context: HistoryContext) async throws {
        try await keepSeeded(context)
        if let old = previous?.infoHash, old != infoHash { await context.network.remove(old) }
        try Self.prune(context.directory)
        do {
            try await context.network.publish(value)
        } catch {
            try Task.checkCancellation()
            context.report(.warning("the name isn't stored in the DHT yet, and will be published again: \(error)"))
        }
    }
}
