import ArgumentParser
import StarlingBlocks
import StarlingCommandSupport
import StarlingEngines
import StarlingPrimitives
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

extension DatabaseCommand {
    struct Verify: ParsableCommand {
        static let configuration: CommandConfiguration = .init(
            commandName: "verify", abstract: "Verify the integrity of a data directory or backup.",
            usage: "\(Program.name) db verify [<options>]",
            discussion: """
                The write-ahead log and every table must match their checksums. \
                Every block must be present and link to its parent. The state is recomputed from its accounts and \
                storage slots: its root must match the block's state root, and each trie node must match the stored \
                one.
                """)

        @OptionGroup var target: Target

        func run() throws {
            try target.withFiles(verifyFiles)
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

        private func verifyFiles(progress: DatabaseCheck.Progress) throws {
            var problems = NodeFiles(directory: target.network.folder).problems
            try BackupChecksums(directory: target.folder).verify(
                warn: { problems.append($0) }, progress: { progress($0, "backup") })
            do { try DatabaseCheck(path: target.folder).checkAll(progress: progress) } catch {
                problems.append("\(error.withRepairHint)")
            }
            guard problems.isEmpty else { throw SetupError(problems.joined(separator: "; also, ")) }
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
            // The state's block is unknown during an unfinished state sync, which isn't an error.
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
                // Accounts are visited in hash order, and hashes are uniform, so the current hash measures progress.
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

    struct Repair: ParsableCommand {
        static let configuration: CommandConfiguration = .init(
            commandName: "repair", abstract: "Rebuild damaged indexes, or cut a damaged write-ahead log.",
            usage: "\(Program.name) db repair [<options>]",
            discussion: "Other damage needs a backup or a new sync, and the command then changes nothing.")

        @Flag(help: "Give up the blocks in the damaged part of the log. The damaged files are kept.")
        var acceptLoss: Bool = false

        @OptionGroup var target: Target

        func run() throws {
            let changes = try target.withFiles {
                try DatabaseRepair(path: target.folder).run(acceptsLoss: acceptLoss, progress: $0)
            }
            print(
                changes.isEmpty
                    ? "nothing to repair: the log and all tables are intact" : changes.joined(separator: "\n"))
        }
    }
}

extension DatabaseCommand.Target {
    /// Runs `body` without opening the database, with a progress callback that draws a bar and stops at Ctrl-C.
    fileprivate func withFiles<Value>(_ body: (DatabaseCheck.Progress) throws -> Value) throws -> Value {
        let signals = SignalTrap()
        let bar = ProgressLine()
        defer { bar.end() }
        var next = ContinuousClock.now + .seconds(bar.showsBar ? 0 : 10)
        do {
            try DataDirectoryCopy.checkComplete(network.folder)
            try RocksStore.finishReplacing(path: folder)
            guard RocksStore.isPresent(at: folder) else { throw missing }
            return try body { share, name in
                if next <= .now {
                    next = .now + .milliseconds(100)
                    if bar.showsBar { bar.update(share, name) } else { bar.show("\(Int(share * 100)) %: \(name)") }
                }
                return !signals.wasCaught
            }
        } catch {
            throw CleanExit.failure("db: \(error)", isInterrupted: signals.wasCaught)
        }
    }
}
