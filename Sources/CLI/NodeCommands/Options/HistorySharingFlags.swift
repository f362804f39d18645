import ArgumentParser
import StarlingCommandSupport
import StarlingHistory

/// The options of `starling node` for history over BitTorrent (docs/guides/history.md).
struct HistorySharingFlags: ParsableArguments {
    /// The blocks that a pruning publisher must keep in addition to one file and `--history-depth`, so that an export
    /// has time to finish.
    private static let exportMargin: UInt64 = 128

    @Option(
        "history-fetch", value: "name",
        help: "Backfill missing history from the files under this name, as far as --history allows.",
        transform: HistoryName.option)
    var historyFetch: HistoryName?

    @Option(
        "history-share", value: "fraction",
        help: "Keep and seed this fraction of each file of --history-fetch, such as 1/8, as Reed-Solomon shards.",
        transform: { text in
            guard let share = HistoryShare(text) else {
                throw ValidationError("use a fraction from 1/255 to 1/1, such as 1/8")
            }
            return share
        })
    var historyShare: HistoryShare?

    @Flag(
        "history-seed", help: "Export each history file once its blocks are final, and share it as 'history seed' does."
    )
    var historySeed: Bool = false

    @OptionGroup(section: nil) var export: HistoryExportFlags

    var isEnabled: Bool { historySeed || historyFetch != nil }

    func validate() throws {
        guard historyShare == nil || historyFetch != nil else {
            throw ValidationError("--history-share needs the name of the history in --history-fetch")
        }
        guard historySeed || !export.isGiven else {
            throw ValidationError("--history-file-blocks, --history-shards and --history-depth need --history-seed")
        }
        guard !historySeed || historyFetch == nil else {
            throw ValidationError("a node can't use both --history-seed and --history-fetch; run 'history fetch' first")
        }
    }

    /// Refuses a `--history` that would prune blocks before their file is exported.
    func checkLength(_ length: UInt64?, fileBlocks: Int) throws(SetupError) {
        let needed: UInt64 = UInt64(fileBlocks) + min(export.depth, 1 << 62) + Self.exportMargin
        guard let length, length < needed else { return }
        throw SetupError(
            "--history \(length) would prune blocks before --history-seed exports them: use at least \(needed), or a lower "
                + "--history-file-blocks")
    }
}
