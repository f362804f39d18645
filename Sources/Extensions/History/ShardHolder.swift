import StarlingArchives
import StarlingBencode
import StarlingEthCrypto
import StarlingFiles
import StarlingPrimitives
import StarlingStorage

/// Keeps and seeds a node's Reed-Solomon shards of each file. A node that does this is a *holder*.
///
/// It pins (keeps on disk) every manifest that describes one of its shards. A shard that no pinned manifest describes
/// is never deleted.
struct ShardHolder {
    let node: NodeID
    private let share: HistoryShare
    private let name: HistoryName
    private let context: HistoryContext
    private var seeded: SeededFiles
    private(set) var layout: HistoryManifest.Layout = HistoryManifest.Layout()
    /// The earlier pinned manifests, by info hash.
    private var earlier: [Hash20: HistoryManifest] = [:]
    private var lastWarnings: [Hash20: String] = [:]
    private var lastShareWarning: String?
    private(set) var indices: [Int] = []

    init(_ share: HistoryShare, of name: HistoryName, node: NodeID, _ context: HistoryContext) {
        self.share = share
        self.name = name
        self.node = node
        self.context = context
        seeded = SeededFiles(context)
    }

    /// Pins a manifest, and seeds the intact shards of all pinned manifests, whatever their index.
    mutating func load(_ manifest: HistoryManifest, infoHash: Hash20) async throws {
        layout = manifest.layout
        indices = share.indices(of: node, in: layout)
        try context.directory.write([], as: pin(infoHash), in: .pins)
        earlier = [:]
        let pins = context.directory.names(in: .pins)
        for hash in pins.compactMap({ Hash20(hex: $0.trimmingPrefix("\(name)-")) }) where hash != infoHash {
            guard let stored = try? ManifestFile(hash, in: context.directory) else { continue }
            earlier[hash] = stored.manifest
            try await seeded.add(hash, name: ManifestFile.name, in: context.directory.path(.manifests, hash.hex))
        }
        let stored = storedShards
        for file in manifest.allFiles + earlier.values.flatMap(\.allFiles) {
            for (index, hash) in file.shards.enumerated() where stored.contains(hash) && !seeded.contains(hash) {
                try Task.checkCancellation()
                try await seeded.add(hash, name: file.shardName(index), in: directory(file, index))
            }
        }
    }

    func missing(of file: HistoryManifest.File) -> [Int] { indices.filter { !seeded.contains(file.shards[$0]) } }

    /// Returns a file's sort key. Each holder downloads in its own order, so that it finds most files at another
    /// holder.
    func rank(of file: HistoryManifest.File) -> Hash32 { Keccak256.hash(node.bytes + file.infoHash.bytes) }

    /// Returns the paths of the intact shards of a file, by index.
    mutating func paths(of file: HistoryManifest.File) async throws -> [Int: String] {
        for hash in file.shards { try await seeded.check(hash) }
        let held = file.shards.indices.filter { seeded.contains(file.shards[$0]) }
        return Dictionary(uniqueKeysWithValues: held.map { ($0, "\(directory(file, $0))/\(file.shardName($0))") })
    }

    /// Seeds the missing shards that are on disk again, for example from a backup.
    mutating func reload(_ file: HistoryManifest.File) async throws {
        for index in missing(of: file) {
            try await seeded.add(file.shards[index], name: file.shardName(index), in: directory(file, index))
        }
    }

    /// Returns whether a shard was lost or damaged. It then counts as missing.
    mutating func removeDamaged() async throws -> Bool { try await seeded.removeDamaged() }

    /// Computes the missing shards from the whole file.
    mutating func add(_ file: HistoryManifest.File, at path: String) async throws {
        for index in missing(of: file) {
            let shardName = file.shardName(index)
            let temporary = context.directory.path(.scratch, shardName)
            try Folder.make(context.directory.path(.scratch))
            try context.directory.remove(shardName, in: .scratch)
            try layout.code.writeShards(of: path, to: [index: temporary]) { _ in !Task.isCancelled }
            guard try context.directory.infoHash(of: shardName, in: .scratch) == file.shards[index] else {
                throw HistoryError.invalid(
                    "shard \(index) of \(file.name) doesn't match the manifest: report this to the name's publisher")
            }
            try HistoryDirectory.move(temporary, to: shardName, in: directory(file, index))
            try await seeded.add(file.shards[index], name: shardName, in: directory(file, index))
        }
    }

    /// Deletes the shards whose replacements are held, and warns of those that the manifest has dropped.
    mutating func prune(to manifest: HistoryManifest, chain: ChainStore) async throws {
        // Shards from a larger share or another node key stay too, because no other holder may have them.
        let surplus = storedShards.subtracting(manifest.allFiles.flatMap(\.shards))
        let held = manifest.allFiles.flatMap { file in file.shards.indices.filter { seeded.contains(file.shards[$0]) } }
        if case let extra = Set(held).subtracting(indices).sorted(), let first = extra.first {
            let text =
                "this node also keeps the shards \(extra), which are outside its share; if the history has spare holders, "
                + "you can delete their files, such as \(context.directory.path(.shards))/*/*.shard\(first)"
            context.warn(HistoryError.local(text), last: &lastShareWarning)
        }
        for (hash, old) in earlier {
            var dropped: [HistoryManifest.File] = []
            var isNeeded = false
            for file in old.allFiles where file.shards.contains(where: surplus.contains) {
                let new = try manifest.replacements(for: file, isSnapshot: file == old.snapshot, chain: chain)
                if let new, try await holds(new) {
                    try await delete(file.shards.filter(surplus.contains))
                } else {
                    isNeeded = true
                    if new == nil { dropped.append(file) }
                }
            }
            if let first = dropped.first {
                let text =
                    "the newest manifest drops \(dropped.count) of the published files, beginning with \(first.name); this node "
                    + "keeps their shards. To list them again, the publisher must run 'history seed --merge \(hash.hex)'"
                context.warn(HistoryError.local(text), last: &lastWarnings[hash])
            }
            guard !isNeeded else { continue }
            earlier[hash] = nil
            await seeded.remove(hash)
            try context.directory.remove(pin(hash), in: .pins)
            try SignedManifest.prune(context.directory)
        }
    }

    private var storedShards: Set<Hash20> { Set(context.directory.names(in: .shards).compactMap { Hash20(hex: $0) }) }

    private mutating func holds(_ files: [HistoryManifest.File]) async throws -> Bool {
        for hash in files.flatMap(\.shards) { try await seeded.check(hash) }
        return files.allSatisfy { missing(of: $0).isEmpty }
    }

    private mutating func delete(_ shards: [Hash20]) async throws {
        for hash in shards {
            await seeded.remove(hash)
            try context.directory.remove(hash.hex, in: .shards)
        }
    }

    private func pin(_ manifest: Hash20) -> String { "\(name)-\(manifest.hex)" }

    private func directory(_ file: HistoryManifest.File, _ index: Int) -> String {
        context.directory.path(.shards, file.shards[index].hex)
    }
}
