import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthRuntime
import StarlingFiles
import StarlingKeyValue
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

extension DatabaseCommand {
    struct Stats: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "stats",
            abstract: "Show the chain head, the retained states, and the size of each table.",
            usage: "\(Program.name) db stats [<options>]")

        @OptionGroup var target: Target

        func run() throws {
            try target.withStore(.reading) { store, network in
                let chain = ChainStore(store)
                guard let head = try chain.head() else { return }
                print("network      \(network.name), network id \(network.networkID)")
                print("head         \(head.number) \(head.hash)")
                for finality in [Finality.safe, .finalized] {
                    guard let block = try chain.newest(finality) else { continue }
                    print("\(finality.rawValue)".padding(to: 13) + "\(block.number) \(block.hash)")
                }
                if let trusted = try chain.trustedChain().head {
                    print("trusted      \(trusted.number) \(trusted.hash)")
                }
                let history = try chain.historyStart()
                if history > 0 {
                    print("history      from block \(history) on; older bodies and receipts were pruned")
                }
                for gap in try ChainHistory(chain).gaps()?.ranges ?? [] where gap.upperBound > history {
                    print("not stored   the history of blocks \(max(gap.lowerBound, history)) to \(gap.upperBound - 1)")
                }
                if let state = try chain.stateHead() {
                    print("state        of block \(state.block.number) \(state.block.hash)")
                    print(
                        "             with accounts from block \(state.rowsFrom) on, proofs from block \(state.triesFrom) on"
                    )
                } else {
                    print("state        none")
                }
                print("\n" + "table".padding(to: 16) + "entries".padding(to: 14) + "MB, both estimated")
                for column in Target.columns.sorted(by: { $0.name < $1.name }) {
                    let (entries, bytes) = try store.estimatedSize(of: column)
                    print(column.name.padding(to: 16) + "\(entries)".padding(to: 14) + megabytes(bytes))
                }
            }
        }
    }

    struct Checkpoint: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "checkpoint", abstract: "Copy the database to a new data directory.",
            usage: "\(Program.name) db checkpoint [<options>] <directory>",
            discussion: """
                On the same file system, the copy shares its files with the original, so it is fast and needs \
                almost no space. A node can run on it with --datadir. The node key isn't copied.
                """)

        @Argument(
            help: ArgumentHelp("Directory for the copy. It must not contain a chain.", valueName: "directory"),
            completion: .directory)
        var path: String

        @OptionGroup var target: Target

        func run() throws {
            let folder = UserPath.expandingTilde(path)
            guard !FileManager.default.fileExists(atPath: folder + "/chain") else {
                throw CleanExit.failure("db: \(path) already contains a chain: choose a new directory")
            }
            try target.withStore(.changing) { store, _ in
                try Folder.makePrivate(folder)
                if target.isDevelopment {
                    let settings = try InputFile.textBytes(target.network.folder + "/dev.json", .settings)
                    try AtomicFile.write(settings, to: folder + "/dev.json")
                }
                try store.checkpoint(path: folder + "/chain")
                try AtomicFile.write([], to: folder + "/chain" + SignedHeightFiles.rollbackMarker)
                print("copied to \(path)")
            }
        }
    }

    struct Prune: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "prune", abstract: "Prune old states and compact the database.",
            usage: "\(Program.name) db prune [<options>]",
            discussion: """
                A running node prunes and compacts in the background; this command does it immediately. A lower \
                --states limits both historical state queries and the depth of a possible reorg.
                """)

        @Option(
            help: ArgumentHelp(
                "Minimum number of blocks before the head whose states are kept. Default: the node's saved --state-history, "
                    + "or \(StateHead.rowsKept).", valueName: "count"))
        var states: UInt64?

        @Flag(help: "Allow --states below the node's saved --state-history, which is lowered too.")
        var shrinkStateHistory: Bool = false

        @OptionGroup var target: Target

        func run() throws {
            try target.withStore(.changing) { store, _ in
                let before = DiskUsage(folder: target.folder)?.bytes ?? 0
                let chain = ChainStore(store)
                try chain.pruneStates(keeping: statesToKeep(in: chain))
                let signals = SignalTrap()
                let bar = ProgressLine()
                defer { bar.end() }
                for (index, column) in Target.columns.enumerated() {
                    guard !signals.wasCaught else { throw Interruption("interrupted; the database is still usable") }
                    bar.update(Double(index) / Double(Target.columns.count), column.name)
                    try store.compact(column)
                }
                bar.end()
                let after = DiskUsage(folder: target.folder)?.bytes ?? 0
                print("database size: \(megabytes(before)) MB before, \(megabytes(after)) MB after")
                if let state = try chain.stateHead() { print("states are kept from block \(state.rowsFrom) on") }
            }
        }

        /// States beyond the default window were kept on purpose, so deleting them needs the same flag as at a start.
        private func statesToKeep(in chain: ChainStore) throws -> UInt64 {
            let required: UInt64 = try StateRetention(chain).required(requested: StateHead.rowsKept)
            guard let states, states < required, required > StateHead.rowsKept else { return states ?? required }
            guard shrinkStateHistory else { throw StateHistoryOptions.refusal("--states \(states)", keeping: required) }
            try StateRetention(chain).set(max(states, StateHead.rowsKept))
            return states
        }
    }
}

private func megabytes(_ bytes: UInt64) -> String { String(format: "%.1f", Double(bytes) / 1e6) }
