import ArgumentParser
import StarlingArchives
import StarlingBlocks
import StarlingCommandSupport
import StarlingFiles
import StarlingRuntime
import StarlingStorage

extension DatabaseCommand {
    struct ExportState: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "export-state", abstract: "Export the state of a recent block to a snapshot file.",
            usage: "\(Program.name) db export-state [<options>] <file>",
            discussion: """
                The file contains account ranges, storage ranges and bytecode with their Merkle proofs, for \
                'db import-state'. The same block always gives the same bytes. The file gets its name once it is \
                complete. Stop the node first: only one process can open the database.
                """)

        @Argument(
            help: ArgumentHelp("File to write, which must not exist; - for standard output.", valueName: "file"),
            completion: .file())
        var path: String

        @Option(
            help: ArgumentHelp(
                "One of the last \(StateHead.triesKept) blocks. (default: the finalized block, or the head if there is none)",
                valueName: "number"))
        var block: UInt64?

        @OptionGroup var target: Target

        func run() throws {
            try target.refuseDevelopmentChain(alternative: "anvil_dumpState")
            try target.withChain(.reading) { chain, _ in
                let snapshot: StateSnapshot = try withSnapshotProgress {
                    try StateSnapshot.export(from: chain, block: block, to: path, progress: $0)
                }
                let output: OutputDescriptor = OutputFile.isStandardOutput(path) ? .standardError : .standardOutput
                output.writeLine("exported \(snapshot.summary)")
            }
        }
    }

    struct ImportState: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "import-state", abstract: "Import a state snapshot, for when no peer serves the state.",
            usage: "\(Program.name) db import-state [<options>] <file>",
            discussion: """
                The canonical chain in the data directory must include the header of the snapshot's block. The whole \
                file is verified against that header's state root before the database changes, so its source needn't \
                be trusted. Then start the node with --sync snap: it executes the blocks that follow.
                """)

        @Argument(
            help: ArgumentHelp("File from 'db export-state'; may be compressed.", valueName: "file"),
            completion: .file())
        var path: String

        @OptionGroup var target: Target

        func run() throws {
            try target.refuseDevelopmentChain(alternative: "anvil_loadState")
            try target.withChain(.changing) { chain, _ in
                let snapshot: StateSnapshot? = try withSnapshotProgress {
                    try StateSnapshot.import(path, into: chain, progress: $0)
                }
                guard let snapshot else {
                    let stored: UInt64 = try chain.stateHead()?.block.number ?? 0
                    return print(
                        "nothing to import: the state of block \(stored) is stored, and the snapshot isn't newer")
                }
                print("imported \(snapshot.summary)")
            }
        }
    }
}

/// Runs `body` with a progress callback that draws a bar, and that stops the work at Ctrl-C.
private func withSnapshotProgress<Value>(_ body: (StateSnapshot.Progress) throws -> Value) rethrows -> Value {
    let signals: SignalTrap = SignalTrap(alsoAtHangUp: true)
    let bar = ProgressLine()
    defer { bar.end() }
    do {
        return try body { phase, share, snapshot in
            bar.update(
                share, "\(phase.rawValue): \(counted(snapshot.accounts, "account")), \(counted(snapshot.slots, "slot"))"
            )
            return !signals.wasCaught
        }
    } catch  where signals.wasCaught {
        throw Interruption("\(error)")
    }
}

extension StateSnapshot {
    fileprivate var summary: String {
        "the state of block \(block.number) \(block.hash): \(counted(accounts, "account")), \(counted(slots, "slot")), \(byteCount) bytes"
    }
}
