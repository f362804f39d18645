import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingEngines
import StarlingFiles
import StarlingGenesis
import StarlingHistory
import StarlingKeyValue
import StarlingSansIO
import StarlingStorage

extension DatabaseCommand {
    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import", abstract: "Import blocks from files or a mirror, or the state of the head block.",
            usage: "\(Program.name) db import [<options>] [<source> ...]",
            discussion: """
                A source is a file, a directory of archives, or the URL of a mirror with a checksums.txt. A file \
                contains RLP-encoded blocks, as written by 'geth export', or is an era1 or ere archive (.ere or \
                .erae). It may be compressed (gzip, xz, zstd, bzip2, lz4), and - reads standard input.

                Blocks that the node has pruned or never downloaded are verified against its headers, and restored. \
                New blocks are executed. Their seals are verified if Starling implements the chain's consensus; \
                otherwise they are trusted. After Ctrl-C or a crash, the same command resumes. Exit code 2 means \
                that blocks are still missing.

                --unexecuted is faster, but leaves the chain without state. --state loads the head's state from a \
                'geth dump' file and checks it against the head's state root, so that the node can serve state \
                queries.
                """)

        @Argument(
            help: ArgumentHelp(
                "Block files, directories or mirror URLs, in ascending block order.", valueName: "source"),
            completion: .file())
        var paths: [String] = []

        @Option(
            help: ArgumentHelp(
                "File with the state after the last block, as 'geth dump' writes it; may be compressed.",
                valueName: "file"), completion: .file())
        var state: String?

        @Option(
            help: ArgumentHelp(
                "Unix socket of an external executor plugin, as for '\(Program.name) node'.",
                valueName: "path"), completion: .file())
        var executor: String?

        @Flag(help: "Store the blocks of a proof-of-stake or proof-of-work chain without executing them.")
        var unexecuted = false

        @OptionGroup var blocks: BlockRangeOptions

        @OptionGroup var states: StateHistoryOptions

        @OptionGroup var target: Target

        func validate() throws {
            guard paths.isEmpty, state == nil || blocks.isGiven else { return }
            throw ValidationError(
                "nothing to import; pass block files, a directory or a URL, or only a state dump with --state")
        }

        func run() async throws {
            do { if let state { try FileReader.check(state, .state) } } catch {
                throw CleanExit.failure("db: \(error)")
            }
            try await ImportSession.run("db", paths, into: target) { session in
                var chain = session.chain
                chain.statesKept = try states.apply(to: chain)
                let genesis = session.network.genesis
                let contracts = try ProgramOptions.executor(at: executor)
                let choice = try ConsensusChoice(
                    session.network, key: nil,
                    executor: try target.network.applications.executor(of: genesis, beside: contracts),
                    keepsUnexecuted: unexecuted || state != nil)
                let extender = ChainImporter(
                    chain: chain, config: genesis.config, rules: choice.consensus.rules.forTrustedSource,
                    executor: choice.executor)
                try returnStateToChain(extender)
                let importer = HistoryImporter(chain, length: nil, range: blocks.range, mode: .offline(extender))
                let before = try chain.head()?.number ?? 0
                let spans = try await session.importBlocks(with: importer)
                guard let head = try chain.head() else { return [] }
                if let state { try StateFile(state).load(into: chain, after: head) }
                // Compact the state tables, so that snap range requests read a single sorted run. Skip it unless the
                // import has loaded a state, or more than doubled the chain.
                if !Task.isCancelled, state != nil || head.number / 2 > before {
                    for column in [Column.accounts, .slots] { try chain.store.compact(column) }
                }
                return try blocks.shortfalls(of: importer, head: head.number, spans: spans)
            }
        }

        /// Moves the state back to the canonical chain, if an earlier release's rewind has left it on a removed block.
        ///
        /// New blocks would otherwise be stored unexecuted.
        private func returnStateToChain(_ importer: ChainImporter) throws {
            guard importer.executor != nil, let block = try importer.chain.stateHead()?.block,
                try importer.chain.contains(block.hash), try !importer.chain.isCanonical(block.hash)
            else { return }
            let now = Instant(unixSeconds: UInt64(Date().timeIntervalSince1970))
            var end = StateAdvance.End.limit
            while end == .limit, !Task.isCancelled { end = importer.advanceState(now: now).end }
            if case .failed(let error) = end { throw error }
        }
    }
}
