import ArgumentParser
import StarlingCommandSupport
import StarlingStorage
import StarlingSync

package struct HistoryOptions: ParsableArguments {
    package static let minBlocks: UInt64 = SyncPlan.minHistory

    @Option(
        "history", value: "blocks",
        help:
            "Number of recent blocks whose bodies and receipts are kept, at least \(minBlocks); older ones are pruned permanently. "
            + "A consensus client of a public network needs \(Backfill.requiredBlocks). Headers are always kept. By default nothing is pruned, but the pre-merge history of mainnet and "
            + "Sepolia isn't downloaded; 'all' downloads it too.")
    var history: String?

    @OptionGroup(section: nil) var states: StateHistoryOptions

    /// The value for `EthConfiguration.history`: `.max` for all blocks, nil without the option.
    var length: UInt64? { history.flatMap(StateHistoryOptions.blocks) }

    /// A warning if a public network's consensus client would lack blocks.
    func warning(on network: NetworkOptions) -> String? {
        guard network.isPublic, let length, length < Backfill.requiredBlocks else { return nil }
        return "--history \(length) keeps fewer blocks than a consensus client must serve to its peers (EIP-4444): "
            + "use at least \(Backfill.requiredBlocks)"
    }

    func validate() throws {
        guard history == nil || length ?? 0 >= Self.minBlocks else {
            throw ValidationError("--history must be 'all', or at least \(Self.minBlocks) blocks")
        }
    }
}

struct StateHistoryOptions: ParsableArguments {
    @Option(
        "state-history", value: "blocks",
        help: "Number of recent blocks whose state can be queried, at least \(StateHead.rowsKept). 'all' makes "
            + "this an archive node from now on. The value is saved in the data directory. Default: the saved "
            + "value, or \(StateHead.rowsKept).")
    var stateHistory: String?

    @Flag(
        "shrink-state-history", help: "Allow a --state-history below the saved value, which deletes the older states.")
    var shrinkStateHistory: Bool = false

    /// The number of blocks; `.max` for all, nil if it isn't given.
    var length: UInt64? { stateHistory.flatMap(Self.blocks) }

    fileprivate static func blocks(_ text: String) -> UInt64? { text == "all" ? .max : UInt64(text) }

    func validate() throws {
        guard stateHistory == nil || length ?? 0 >= StateHead.rowsKept else {
            throw ValidationError("--state-history must be 'all', or at least \(StateHead.rowsKept) blocks")
        }
        guard stateHistory != nil || !shrinkStateHistory else {
            throw ValidationError("--shrink-state-history needs the new length in --state-history")
        }
    }

    /// Returns the number of states to keep, and records it in the database.
    func apply(to chain: ChainStore) throws -> UInt64 {
        let required: UInt64 = try StateRetention(chain).required(requested: length ?? StateHead.rowsKept)
        guard let length, length != required else { return required }
        guard length > required || shrinkStateHistory else {
            throw Self.refusal("--state-history \(length)", keeping: required)
        }
        try StateRetention(chain).set(length)
        return length
    }

    /// The error for an option that would shrink the saved state history.
    static func refusal(_ option: String, keeping required: UInt64) -> SetupError {
        SetupError(
            "\(option) would delete old states: this data directory keeps "
                + "\(required == .max ? "all" : "those of \(required) blocks"). Remove the option to keep them, or add "
                + "--shrink-state-history")
    }
}
