import ArgumentParser
import StarlingHistory

/// The options of `db import` and `history fetch` that select blocks.
struct BlockRangeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("First block to import. Default: the source's first.", valueName: "number"))
    var from: UInt64?

    @Option(help: ArgumentHelp("Last block to import. Default: the source's last.", valueName: "number"))
    var to: UInt64?

    var isGiven: Bool { from != nil || to != nil }

    var range: Range<UInt64> { (from ?? 0)..<min(to ?? .max, .max - 1) + 1 }

    func validate() throws {
        guard let from, let to, from > to else { return }
        throw ValidationError("--from \(from) is after --to \(to)")
    }

    /// Returns a warning for each range of requested blocks that the database still lacks.
    ///
    /// - Parameter spans: the blocks of each source. They stand in for an option that isn't given.
    func shortfalls(of importer: HistoryImporter, head: UInt64, spans: [Range<UInt64>]) throws -> [String] {
        guard let first = spans.map(\.lowerBound).min(), let end = spans.map(\.upperBound).max() else {
            return isGiven ? ["the source has no blocks in the range of --from and --to"] : []
        }
        let requested = isGiven ? [range.clamped(to: (from == nil ? first : 0)..<(to == nil ? end : .max))] : spans
        var warnings = try requested.flatMap { try importer.gaps(in: $0) }.map {
            "\($0.blockText) are still missing, because the source lacks them or their receipts: import era archives "
                + "that have them, or run the node to get them from its peers"
        }
        if let to, to > head { warnings.append("the chain ends with block \(head), before --to \(to)") }
        return warnings
    }
}
