import StarlingArchives

/// Imports files, directories and mirrors into the database of a stopped node.
///
/// It resumes without a journal: the database tells which files are still needed, and a partial download stays in `imports`.
package struct ArchiveImport {
    private let importer: HistoryImporter
    private let directory: HistoryDirectory
    private let report: HistoryEvent.Handler

    package init(_ importer: HistoryImporter, directory: HistoryDirectory, report: @escaping HistoryEvent.Handler) {
        self.importer = importer
        self.directory = directory
        self.report = report
    }

    /// Returns the span of each source's blocks, within the importer's range.
    package func run(_ sources: [ArchiveSource]) async throws -> [Range<UInt64>] {
        var spans: [Range<UInt64>] = []
        for source in sources {
            var span: Range<UInt64>?
            var needed: [ArchiveSource.File] = []
            let selected = source.files.filter { $0.blocks?.overlaps(importer.range) ?? true }
            for file in selected {
                try Task.checkCancellation()
                if !source.isSingleFile, let blocks = file.blocks, try await !importer.needs(blocks) {
                    // A file name gives only the epoch, and the last file may end within its epoch.
                    let isEstimate = source.mirror != nil && blocks == MirrorIndex.epoch(of: file.name)
                    let end = try importer.head() + 1
                    let known = isEstimate && blocks.contains(end - 1) ? blocks.lowerBound..<end : blocks
                    span = known.clamped(to: importer.range).spanning(span)
                } else {
                    needed.append(file)
                }
            }
            if !source.isSingleFile {
                report(.info("\(source.base): importing \(needed.count) of \(source.files.count) files"))
            }
            if source.absentCount > 0 {
                report(
                    .warning(
                        "\(source.base) lacks \(source.absentCount) of the files in its \(MirrorIndex.checksumsName)"))
            }
            for (position, file) in needed.enumerated() {
                let label = source.isSingleFile && sources.count == 1 ? "" : file.name + ": "
                let stored = try await store(file, of: source, label: label, reporter(position, of: needed.count))
                span = stored?.spanning(span) ?? span
            }
            if source.mirror != nil { try directory.keep(only: [], in: .imports) }
            if let span { spans.append(span) }
        }
        return spans
    }

    /// Returns a handler that scales one file's progress to that of all files.
    private func reporter(_ position: Int, of count: Int) -> HistoryEvent.Handler {
        { [report] event in
            guard count > 1, case .progress(let done, let total, let text) = event else { return report(event) }
            let share = min(1, Double(done) / Double(max(1, total)))
            let label = "file \(position + 1) of \(count): \(text) (\(Int(share * 100)) %)"
            report(.progress(done: UInt64(position), total: UInt64(count), label))
        }
    }

    private func store(
        _ file: ArchiveSource.File, of source: ArchiveSource, label: String, _ report: @escaping HistoryEvent.Handler
    ) async throws -> Range<UInt64>? {
        let path = try await verifiedPath(of: file, in: source, report)
        let blocks = try source.opened ?? BlockFile(path)
        var run = FileImport(importer)
        defer {
            let restored = run.restoredCount > 0 ? ", \(run.restoredCount) restored" : ""
            report(.info("\(label)\(run.newCount) new blocks\(restored)"))
        }
        do {
            try run.store(blocks) { report(.progress(done: UInt64($1 * 1e6), total: 1_000_000, "block \($0)")) }
        } catch let rejection as FileImport.Rejection {
            throw HistoryError.invalid("\(source.base + file.name) is rejected: \(rejection)")
        }
        return run.span
    }

    /// Downloads a file if necessary, and compares it with the source's checksums.
    private func verifiedPath(
        of file: ArchiveSource.File, in source: ArchiveSource, _ report: @escaping HistoryEvent.Handler
    ) async throws -> String {
        let location = source.base + file.name
        guard let index = source.index else { return location }
        if let mirror = source.mirror {
            let path = directory.path(.imports, file.name)
            try directory.keep(only: [file.name], in: .imports)
            // A resumed download gets a second attempt from scratch, because its earlier bytes may be the damaged ones.
            for _ in 0..<(FileStamp(path) == nil ? 1 : 2) {
                try await mirror.download(file.name, to: path, report: report)
                if FileStamp(path) != nil, index.accepts(try FileChecksum.sha256(of: path), for: file.name) {
                    return path
                }
                try directory.remove(file.name, in: .imports)
            }
        } else if index.accepts(try FileChecksum.sha256(of: location), for: file.name) {
            return location
        }
        let next = source.files.count > 1 ? file.blocks?.upperBound : nil
        throw HistoryError.invalid(
            "\(location) is damaged: its SHA-256 doesn't match \(MirrorIndex.checksumsName), so none of its blocks were "
                + "imported. Use another copy" + (next.map { ", or skip it with --from \($0)" } ?? "")
        )
    }
}
