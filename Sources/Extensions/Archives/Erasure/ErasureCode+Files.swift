import StarlingFiles
import StarlingPrimitives

// Shard files. Memory use is a few stripes, whatever the size of the file.
extension ErasureCode {
    /// The size in bytes of each shard of a file.
    package func shardSize(forFileSize size: Int) -> Int {
        ShardHeader.byteCount + (size + dataShards - 1) / dataShards + ShardHeader.checksumBytes
    }

    /// Writes chosen shards of a file. Each gets its name only when it is complete.
    ///
    /// - Parameter paths: The path for each wanted shard index. The files must not exist.
    package func writeShards(
        of path: String, to paths: [Int: String], progress: ArchiveProgress = { _ in true }
    ) throws(ArchiveError) {
        let indices: [Int] = paths.keys.sorted()
        var outputs: [Int: OutputFile] = [:]
        for (index, path) in paths.sorted(by: { $0.key < $1.key }) {
            outputs[index] = try ArchiveError.writing { () throws(FileError) in try OutputFile(path) }
        }
        try encode(path, indices: indices, progress: progress) { index, bytes throws(ArchiveError) in
            try ArchiveError.writing { () throws(FileError) in try outputs[index]?.write(bytes) }
        }
        for index in indices { try ArchiveError.writing { () throws(FileError) in try outputs[index]?.finish() } }
    }

    /// Produces the bytes of chosen shard files without storing them, for example to hash them.
    ///
    /// The same file and code always give the same bytes. The file is read twice, so `progress` adds up to twice its size.
    ///
    /// - Parameter output: Receives each shard's bytes in order, interleaved with those of the other shards.
    package func encode(
        _ path: String, indices: [Int], progress: ArchiveProgress = { _ in true },
        output: (_ index: Int, _ bytes: [UInt8]) throws(ArchiveError) -> Void
    ) throws(ArchiveError) {
        let indices: [Int] = Set(indices).sorted()
        for index in indices where !(0..<totalShards).contains(index) {
            throw .invalidIndex(index, totalShards: totalShards)
        }
        let file: RawFile = try RawFile(path)
        let size: Int = try file.rewind()
        let hash: Hash32 = try file.hash(first: size, progress: progress)
        var checksums: [RunningHash] = Array(repeating: RunningHash(), count: totalShards)
        func emit(_ index: Int, _ bytes: [UInt8]) throws(ArchiveError) {
            checksums[index].update(bytes)
            try output(index, bytes)
        }
        func header(_ index: Int) -> ShardHeader {
            ShardHeader(code: self, index: index, fileSize: size, fileHash: hash)
        }
        for index in indices { try emit(index, header(index).bytes) }
        let parity: [Int] = indices.filter { $0 >= dataShards }
        let matrix: FieldMatrix = encoder(for: parity)
        var reread: RunningHash = RunningHash()
        _ = try file.rewind()
        try header(0).forEachStripe { count, cellSize throws(ArchiveError) in
            var stripe: [UInt8] = try file.read(exactly: count)
            reread.update(stripe)
            stripe += Array(repeating: 0, count: dataShards * cellSize - count)
            for index in indices where index < dataShards { try emit(index, Array(stripe.cell(index, of: cellSize))) }
            let cells: [UInt8] = matrix.applied(to: stripe)
            for (row, index) in parity.enumerated() { try emit(index, Array(cells.cell(row, of: cellSize))) }
            guard progress(count) else { throw .cancelled }
        }
        // Shards of a file that changed between the passes could never be restored.
        guard reread.value == hash, try file.read(1).isEmpty else { throw .changed(path: path) }
        for index in indices { try output(index, checksums[index].value.bytes) }
    }

    /// Restores a file from at least `dataShards` of its shard files, in any order; those with the lowest indices are used.
    ///
    /// The file gets its name only if it has the SHA-256 in the shards' headers. For shards from peers, that hash is a claim too:
    /// compare the returned header's `fileHash` with a trusted one, or verify the content.
    ///
    /// - Parameter path: The file to write, which must not exist.
    /// - Throws: `damagedShard` names a shard to leave out of the next attempt.
    @discardableResult
    package static func restore(
        from paths: [String], to path: String, progress: ArchiveProgress = { _ in true }
    ) throws(ArchiveError) -> ShardHeader {
        let shards: [(header: ShardHeader, file: RawFile)] = try openShards(paths)
        let header: ShardHeader = shards[0].header
        let indices: [Int] = shards.map(\.header.index)
        let missing: [Int] = indices.indices.filter { !indices.contains($0) }
        let matrix: FieldMatrix = header.code.decoder(from: indices, missing: missing)
        // The position of each data cell among the cells that are read, followed by those that are decoded.
        let order: [Int] = indices.indices.compactMap { (indices + missing).firstIndex(of: $0) }
        let output: OutputFile = try ArchiveError.writing { () throws(FileError) in try OutputFile(path) }
        var digest: RunningHash = RunningHash()
        try header.forEachStripe { count, cellSize throws(ArchiveError) in
            var (cells, stripe): ([UInt8], [UInt8]) = ([], [])
            cells.reserveCapacity((indices.count + missing.count) * cellSize)
            stripe.reserveCapacity(indices.count * cellSize)
            for shard in shards { cells += try shard.file.read(exactly: cellSize) }
            cells += matrix.applied(to: cells)
            for position in order { stripe += cells.cell(position, of: cellSize) }
            stripe.removeLast(stripe.count - count)
            digest.update(stripe)
            try ArchiveError.writing { () throws(FileError) in try output.write(stripe) }
            guard progress(count) else { throw .cancelled }
        }
        guard digest.value == header.fileHash else {
            for shard in shards { try verifyChecksum(of: shard.file) { _ in progress(0) } }
            throw .inconsistentShards
        }
        try ArchiveError.writing { () throws(FileError) in try output.finish() }
        return header
    }

    /// Opens the shards to restore from, ordered by index and positioned at their first cell.
    private static func openShards(_ paths: [String]) throws(ArchiveError) -> [(header: ShardHeader, file: RawFile)] {
        var shards: [(header: ShardHeader, file: RawFile)] = []
        for path in paths {
            let file: RawFile = try RawFile(path)
            let header: ShardHeader = try ShardHeader(of: file)
            if let (first, other) = shards.first,
                (first.code, first.fileSize, first.fileHash) != (header.code, header.fileSize, header.fileHash)
            {
                throw .mismatchedShards(path: path, other: other.path)
            }
            if let other = shards.first(where: { $0.header.index == header.index }) {
                throw .duplicateShard(index: header.index, path: path, other: other.file.path)
            }
            shards.append((header, file))
        }
        let needed: Int = shards.first?.header.code.dataShards ?? 1
        guard shards.count >= needed else { throw .tooFewShards(count: shards.count, needed: needed) }
        return Array(shards.sorted { $0.header.index < $1.header.index }.prefix(needed))
    }

    private static func verifyChecksum(of file: RawFile, progress: ArchiveProgress) throws(ArchiveError) {
        let hash: Hash32 = try file.hash(first: file.rewind() - ShardHeader.checksumBytes, progress: progress)
        guard try file.read(ShardHeader.checksumBytes) == hash.bytes else { throw .damagedShard(path: file.path) }
    }
}

extension [UInt8] {
    fileprivate func cell(_ index: Int, of size: Int) -> ArraySlice<UInt8> { self[index * size..<(index + 1) * size] }
}
