import ArgumentParser
import StarlingCommandSupport
import StarlingHistory
import StarlingStorage

/// The options of `history seed` and `node --history-seed` that decide what is exported.
struct HistoryExportFlags: ParsableArguments {
    @Option(
        "history-file-blocks", value: "blocks",
        help: "Number of blocks in each history file, at most 8192. Default: the value of the first export, or 8192.")
    var historyFileBlocks: Int?

    @Option(
        "history-shards", value: "K/N",
        help:
            "Reed-Solomon code of the files: any K of N shards restore one. Default: the value of the first export, or 8/64."
    )
    var historyShards: String?

    @Option(
        "history-depth", value: "blocks",
        help: "On a chain without finality, the number of recent blocks that aren't exported yet. Default: "
            + "\(HistoryExporter.defaultDepth).")
    var historyDepth: UInt64?

    var depth: UInt64 { historyDepth ?? HistoryExporter.defaultDepth }

    var isGiven: Bool { historyFileBlocks != nil || historyShards != nil || historyDepth != nil }

    func validate() throws {
        guard historyFileBlocks.map(HistoryManifest.Layout.fileBlockCounts.contains) ?? true else {
            throw ValidationError(
                "--history-file-blocks must be 1 to \(HistoryManifest.Layout.fileBlockCounts.upperBound)")
        }
        guard layout(overriding: nil).isValid else {
            throw ValidationError("--history-shards must be K/N with 1 ≤ K ≤ N ≤ 255, such as 8/64")
        }
    }

    func exporter(of chain: ChainStore, _ network: NetworkOptions, _ directory: HistoryDirectory) throws
        -> HistoryExporter
    {
        // Other networks are named by a path, which doesn't belong in a published file name.
        let name: String = network.isPublic || network.isDevnet ? network.network : "chain"
        let layout: HistoryManifest.Layout = layout(overriding: try HistorySeeder.publishedLayout(in: directory))
        var exporter = HistoryExporter(chain, network: name, layout: layout, depth: depth)
        exporter.layoutOptions = { self.layout(overriding: $0) }
        return exporter
    }

    private func layout(overriding published: HistoryManifest.Layout?) -> HistoryManifest.Layout {
        var layout: HistoryManifest.Layout = published ?? HistoryManifest.Layout()
        layout.fileBlocks = historyFileBlocks ?? layout.fileBlocks
        if let parts = historyShards?.split(separator: "/", omittingEmptySubsequences: false).map({ Int($0) ?? 0 }) {
            (layout.dataShards, layout.totalShards) = parts.count == 2 ? (parts[0], parts[1]) : (0, 0)
        }
        return layout
    }
}

extension HistoryName {
    static func option(_ text: String) throws -> HistoryName {
        guard let name = HistoryName(text) else {
            throw ValidationError("a history name has 64 hexadecimal digits, as 'history seed' prints it")
        }
        return name
    }
}
