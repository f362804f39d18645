import ArgumentParser
import BlockFiles
import Chain
import Consensus
import EthNode
import Execution
import Files
import Foundation
import KeyValue
import Networks
import Primitives
import SansIO
import StarlingRuntime
import Storage

extension DatabaseCommand {
    struct Import: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import", abstract: "Import blocks from files, or the state of the head block.",
            usage: "\(StarlingProgram.name) db import [<options>] [<file> ...]",
            discussion: """
                A file contains RLP-encoded blocks, as written by 'geth export', or is an era1 or ere archive (.ere \
                or .erae). It may be compressed (gzip, xz, zstd, bzip2, lz4), and - reads standard input. Blocks \
                are executed. Seals are verified if Starling implements the chain's consensus; otherwise the blocks \
                are trusted. Ctrl-C stops the import between two blocks with exit code 2, and the next import resumes there.

                --unexecuted is faster, but leaves the chain without state. --state loads the head's state from a \
                'geth dump' file and checks it against the head's state root, so that the node can serve state \
                queries.
                """)

        @Argument(
            help: ArgumentHelp("Block files, in ascending block order.", valueName: "file"),
            completion: .file())
        var paths: [String] = []

        @Option(
            help: ArgumentHelp(
                "File with the state after the last block, as 'geth dump' writes it; may be compressed.",
                valueName: "file"), completion: .file())
        var state: String?

        @Option(
            help: ArgumentHelp(
                "Unix socket of an external executor plugin, as for '\(StarlingProgram.name) node'.",
                valueName: "path"), completion: .file())
        var executor: String?

        @Flag(help: "Store the blocks of a proof-of-stake or proof-of-work chain without executing them.")
        var unexecuted = false

        @OptionGroup var states: StateHistoryOptions

        @OptionGroup var target: Target

        func validate() throws {
            guard paths.isEmpty, state == nil else { return }
            throw ValidationError("nothing to import; pass block files, or a state dump with --state")
        }

        func run() throws {
            // A file that isn't there or has no blocks makes no database.
            var first: BlockFile?
            do {
                for path in paths { try FileReader.check(path, .blocks) }
                if let state { try FileReader.check(state, .state) }
                first = try paths.first.map { path throws(BlockFileError) in try BlockFile(path) }
            } catch {
                throw CleanExit.failure("db: \(error)")
            }
            try target.withChain(.making) { chain, network in
                var chain = chain
                chain.statesKept = try states.apply(to: chain)
                let contracts = try ProgramOptions.executor(at: executor)
                let choice = try ConsensusChoice(
                    network, key: nil,
                    executor: try target.network.applications.executor(of: network.genesis, beside: contracts),
                    keepsUnexecuted: unexecuted || state != nil)
                let importer = ChainImporter(
                    chain: chain, config: network.genesis.config, rules: choice.consensus.rules.forTrustedSource,
                    executor: choice.executor)
                let signals = SignalTrap()
                let before = try chain.head()?.number ?? 0
                for path in paths where !signals.wasCaught {
                    let file = try first ?? BlockFile(path)
                    first = nil
                    var importing = FileImport(path, by: importer)
                    try importing.run(file, until: signals)
                }
                guard let head = try chain.head() else { return }
                if let state, !signals.wasCaught { try StateFile(state).load(into: chain, after: head) }
                // Peers read accounts and slots in ranges, which is fastest from one run of files. Few new blocks aren't worth it.
                if !signals.wasCaught, state != nil || head.number / 2 > before {
                    for column in [Column.accounts, .slots] { try chain.store.compact(column) }
                }
                print("head \(head.number) \(head.hash)")
                if signals.wasCaught {
                    print("interrupted; run the same command to resume")
                    throw ExitCode.partial
                }
            }
        }
    }
}

/// The import of one file.
private struct FileImport {
    private static let batchCount = 128

    let path: String
    let importer: ChainImporter
    private var count = 0
    /// The state after the last batch.
    private var state: KeptState?

    init(_ path: String, by importer: ChainImporter) {
        self.path = path
        self.importer = importer
    }

    mutating func run(_ file: BlockFile, until signals: SignalTrap) throws {
        var file = file
        let bar = ProgressBar(isShown: true)
        defer { bar.clear() }
        var batch: [FiledBlock] = []
        var failure: BlockFileError?
        while !signals.wasCaught {
            var next: FiledBlock?
            // The blocks before the place where a file is cut or damaged are as good as others.
            do throws(BlockFileError) { next = try file.next() } catch { failure = error }
            if let next, next.block.number > 0 { batch.append(next) }
            if let next, next.block.number == 0, try importer.chain.canonicalHash(0) != next.block.hash {
                throw SetupError(
                    "\(path) belongs to a chain with a different genesis block: choose the network with --network")
            }
            guard batch.count == Self.batchCount || next == nil else { continue }
            try add(batch, isLast: next == nil, areChecked: file.hasCheckedBodies)
            batch = []
            if let share = file.progress {
                bar.update(done: UInt64(share * 1e6), of: 1_000_000, "\(count) new blocks")
            } else {
                bar.update(0, "\(count) new blocks")
            }
            if next == nil { break }
        }
        bar.clear()
        print("\(count) new blocks")
        if let failure { throw failure }
    }

    private mutating func add(_ batch: [FiledBlock], isLast: Bool, areChecked: Bool) throws {
        let now = Instant(unixSeconds: UInt64(Date().timeIntervalSince1970))
        var known = ImportKnowledge()
        known.hasCheckedBodies = areChecked
        known.state = state
        let outcome = ParallelLoop.onAllCores {
            importer.importBlocks(batch.map(\.block), known: known, durable: isLast, now: now)
        }
        state = outcome.state
        try keepReceipts(of: batch.prefix(outcome.imported.count))
        if let failure = outcome.failure {
            if case .unknownParent = failure.error.reason, let head = try importer.chain.head(),
                failure.error.number > head.number + 1
            {
                throw SetupError(
                    "\(path) begins with block \(failure.error.number), and the chain ends with \(head.number): import the "
                        + "blocks between them first")
            }
            throw SetupError("\(failure.error)")
        }
        for (head, filed) in zip(outcome.imported, batch) {
            guard filed.totalDifficulty.map({ $0 == head.totalDifficulty }) ?? true else {
                throw SetupError("\(path) disagrees with the chain about the total difficulty at block \(head.number)")
            }
        }
        count += batch.count - outcome.knownCount
    }

    /// Stores what an execution would have produced.
    private func keepReceipts(of blocks: some Sequence<FiledBlock>) throws {
        var batch = WriteBatch()
        for filed in blocks {
            guard let receipts = filed.receipts,
                try !importer.chain.hasRecord(in: .receipts, number: filed.block.number, hash: filed.block.hash)
            else { continue }
            batch.put(receipts: receipts, number: filed.block.number, hash: filed.block.hash)
        }
        if !batch.isEmpty { try importer.chain.store.write(batch, durable: false) }
    }
}
