/// The publisher's record of each exported file, so that an interrupted export resumes. A record is a manifest of one file.
struct ExportRecords {
    private static let snapshotKey: String = "state"

    let directory: HistoryDirectory

    var all: [HistoryManifest] { directory.names(in: .entries).compactMap(read) }

    func write(_ record: HistoryManifest) throws {
        for file in record.allFiles {
            let stored = HistoryManifest(genesis: record.genesis, layout: record.layout, files: [file])
            try directory.write(stored.encoded, as: key(file, isSnapshot: file == record.snapshot), in: .entries)
        }
    }

    func remove(_ file: HistoryManifest.File, isSnapshot: Bool) throws {
        let key = key(file, isSnapshot: isSnapshot)
        if read(key)?.allFiles == [file] { try directory.remove(key, in: .entries) }
    }

    private func key(_ file: HistoryManifest.File, isSnapshot: Bool) -> String {
        isSnapshot ? Self.snapshotKey : String(file.blocks.lowerBound)
    }

    private func read(_ key: String) -> HistoryManifest? {
        guard
            var record = try? HistoryManifest(decoding: HistoryDirectory.smallFile(directory.path(.entries, key)) ?? [])
        else { return nil }
        if key == Self.snapshotKey { record.snapshot = record.files.popLast() }
        return record
    }
}
