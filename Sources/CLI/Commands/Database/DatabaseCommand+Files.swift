import ArgumentParser
import Chain
import Consensus
import Files
import Foundation
import KeyValue
import Networks
import Primitives
import RocksStore
import Storage

extension DatabaseCommand {
    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify", abstract: "Verify the integrity of the stored blocks and state.",
            usage: "\(StarlingProgram.name) db verify [<options>]",
            discussion: """
                Every block must be present and link to its parent. The state is recomputed from its accounts and \
                storage slots: its root must match the block's state root, and each trie node must match the stored \
                one.
                """)

        @OptionGroup var target: Target

        func run() throws {
            try target.withChain(.reading) { chain, _ in
                guard try !ChainHistory(chain).isPrunedAboveHead() else {
                    throw SetupError(
                        "the blocks below \(try chain.historyStart()) are marked as pruned, but a rewind has moved the head to "
                            + "block \(try chain.head()?.number ?? 0): start the node or run 'db import', which repairs this"
                    )
                }
                let start = try DatabaseCommand.firstBlock(of: chain)
                let count = try verifyBlocks(of: chain)
                let since = start > 1 ? " from block \(start) on" : ""
                var summary = "\(counted(count, "block is", plural: "blocks are")) linked and complete\(since)"
                var older: [String] = []
                var next = max(1, try chain.historyStart())
                for gap in try ChainHistory(chain).gaps()?.ranges ?? [] where gap.lowerBound < start {
                    if next < gap.lowerBound {
                        _ = try verifyBlocks(of: chain, in: next..<gap.lowerBound)
                        older.append("\(next) to \(gap.lowerBound - 1)")
                    }
                    next = max(next, gap.upperBound)
                }
                if !older.isEmpty {
                    summary += ", and so are blocks \(older.joined(separator: ", "))"
                }
                print(summary + (start > 1 ? "; the others were pruned or never downloaded" : ""))
                try verifyState(of: chain)
            }
        }

        private func verifyBlocks(of chain: ChainStore, in numbers: Range<UInt64>? = nil) throws -> UInt64 {
            var parent = try chain.canonicalHash(max(1, numbers?.first ?? DatabaseCommand.firstBlock(of: chain)) - 1)
            return try DatabaseCommand.forEachBlock(of: chain, in: numbers) { block in
                guard block.header.parentHash == parent else {
                    throw SetupError(
                        "block \(block.number) doesn't link to its parent: start the node once, which "
                            + "repairs chains of earlier releases; if the error persists, delete the data "
                            + "directory and sync again")
                }
                if let broken = BodyRules.brokenRule(of: block.body, header: block.header) {
                    throw SetupError(
                        "block \(block.number) is damaged (\(broken.rawValue)): delete the data directory and sync again"
                    )
                }
                parent = block.hash
            }
        }

        private func verifyState(of chain: ChainStore) throws {
            guard let head = try chain.stateHead() else { return print("there is no state") }
            // An unfinished state sync leaves the state at a hash that is no block's.
            if try chain.number(of: head.block.hash) != nil, try !chain.isCanonical(head.block.hash),
                try StateLead(chain) == nil
            {
                throw SetupError(
                    "the state belongs to block \(head.block.number), which a rewind or reorg has removed from the chain: "
                        + "start the node, which repairs the state or logs what it needs to do so")
            }
            let signals = SignalTrap()
            let bar = ProgressLine()
            defer { bar.end() }
            let counts = try chain.verifyState { counts, hash in
                // Hashes are spread evenly, so the last one tells how far it is.
                if counts.accounts % 1024 == 0 {
                    bar.update(Double(hash.prefix64) / Double(UInt64.max), "\(counted(counts.accounts, "account"))")
                }
                return !signals.wasCaught
            }
            bar.end()
            guard let counts else { throw Interruption("state verification was interrupted") }
            print(
                "the state of block \(head.block.number) is intact: \(counted(counts.accounts, "account")), \(counted(counts.slots, "slot")), "
                    + "\(counted(counts.nodes, "trie node"))")
            if let last = try chain.head()?.number, last > head.block.number {
                print("the state is behind the head, block \(last)")
            }
        }
    }

    struct Stats: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "stats",
            abstract: "Show the chain head, the retained states, and the size of each table.",
            usage: "\(StarlingProgram.name) db stats [<options>]")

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
            usage: "\(StarlingProgram.name) db checkpoint [<options>] <directory>",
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
                try Folder.make(folder)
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
            usage: "\(StarlingProgram.name) db prune [<options>]",
            discussion: """
                A running node prunes and compacts in the background; this command does it immediately. A lower \
                --states limits both historical state queries and the depth of a possible reorg.
                """)

        @Option(
            help: ArgumentHelp(
                "Minimum number of blocks before the head whose states are kept. Default: the node's saved --state-history, "
                    + "or \(StateHead.rowsKept).", valueName: "count"))
        var states: UInt64?

        @OptionGroup var target: Target

        func run() throws {
            try target.withStore(.changing) { store, _ in
                let before = DiskUsage(folder: target.folder)?.bytes ?? 0
                let chain = ChainStore(store)
                try chain.pruneStates(keeping: states ?? StateRetention(chain).required(requested: StateHead.rowsKept))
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
    }
}

private func megabytes(_ bytes: UInt64) -> String { String(format: "%.1f", Double(bytes) / 1e6) }
