import ArgumentParser
import StarlingCommandSupport
import StarlingEngines
import StarlingEthRuntime
import StarlingFiles
import StarlingRuntime
import StarlingStorage

extension DatabaseCommand {
    struct Rewind: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "rewind", abstract: "Delete the newest blocks, for example after a missed fork.",
            usage: "\(Program.name) db rewind [<options>] (<block> | --before <time>)",
            discussion: """
                Finalized blocks are deleted too. The node then downloads the blocks from its peers, and executes \
                them again. The new head's state must still be stored (--state-history). A validator then signs nothing \
                until it has caught up, or until 'validators resume'.
                """)

        @Argument(help: ArgumentHelp("Number of the last block to keep.", valueName: "block"))
        var block: UInt64?

        @Option(help: ArgumentHelp("Keep only the blocks before this Unix timestamp.", valueName: "time"))
        var before: UInt64?

        @Flag(help: "Delete the blocks. Without it, the command only shows which ones it would delete.")
        var force: Bool = false

        @OptionGroup var target: Target

        func validate() throws {
            guard (block == nil) != (before == nil) else {
                throw ValidationError("pass either the number of the last block to keep, or --before TIME")
            }
        }

        func run() throws {
            try target.refuseDevelopmentChain(alternative: "debug_setHead")
            try target.withChain(.changing) { chain, _ in
                guard let head = try chain.head()?.number,
                    let last = try block ?? ChainTail(chain).lastBlock(before: before ?? 0)
                else { throw SetupError("--before must be a Unix timestamp after that of the genesis block") }
                guard last < head else { return print("nothing to delete: the head is block \(head)") }
                if case .pruned(let oldest) = try chain.rewindObstacle(to: last) {
                    throw SetupError(
                        "the state or body of block \(last) isn't stored; rewind to block \(oldest) or later, "
                            + "restore a backup, or sync into an empty data directory")
                }
                let blocks = "\(counted(head - last, "block")) after block \(last)"
                guard force else {
                    let finalized = max(last, try chain.newest(.finalized)?.number ?? 0) - last
                    throw SetupError(
                        "this would delete \(blocks) (\(finalized) finalized), which only other nodes or a backup "
                            + "can restore; add --force to proceed")
                }
                try AtomicFile.write([], to: target.network.folder + "/chain" + SignedHeightFiles.rollbackMarker)
                try rewind(chain, from: head, to: last)
                print("deleted \(blocks), which is now the head")
            }
        }

        private func rewind(_ chain: ChainStore, from head: UInt64, to last: UInt64) throws {
            let signals = SignalTrap()
            let bar = ProgressLine()
            defer { bar.end() }
            var number = head
            while number > last {
                guard !signals.wasCaught else {
                    throw Interruption("stopped at block \(number); the same command resumes")
                }
                number = try ChainRewind(chain, to: last).step()
                bar.update(done: head - number, of: head - last, "block \(number)")
            }
        }
    }
}
