import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingEngines
import StarlingGenesis
import StarlingHistory
import StarlingStorage

extension HistoryCommand {
    struct Fetch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "fetch",
            abstract: "Download history from a name or a mirror into the database of a stopped node.",
            usage: "\(Program.name) history fetch [<options>] <source>",
            discussion: """
                Missing and pruned blocks are verified against the node's own headers. Blocks above its head are \
                imported through the consensus rules, so an empty data directory works too. If no peer has a whole \
                file, it is restored from shards. After Ctrl-C or a kill, the next run resumes. For a \
                running node, use 'node --history-fetch'.
                """)

        @Argument(
            help: ArgumentHelp(
                "The name that 'history seed' prints; or a mirror's URL, a directory or a file, as for 'db import'.",
                valueName: "source"))
        var source: String

        @OptionGroup var blocks: BlockRangeOptions

        @Option(
            help: ArgumentHelp("Restore only this many recent blocks, as for 'node --history'.", valueName: "blocks"))
        var history: UInt64?

        @Flag(help: "Import the publisher's state snapshot instead of executing the blocks.")
        var state: Bool = false

        @Flag(
            help:
                "On a proof-of-stake or proof-of-work chain, also import blocks above the head. Unsafe: the publisher chooses them."
        )
        var trustPublisher: Bool = false

        @OptionGroup(title: "BitTorrent") var torrent: StandaloneTorrentFlags
        @OptionGroup(title: "Network") var target: DatabaseCommand.Target

        func validate() throws {
            let settings = torrent.torrent
            guard HistoryName(source) == nil else {
                guard settings.bootstrap == nil else { return }
                throw ValidationError("pass the address of the publisher or of a holder with --dht.bootstrap HOST:PORT")
            }
            guard ArchiveSource.isURL(source) || FileManager.default.fileExists(atPath: source) else {
                throw ValidationError(
                    "\(source) is neither a URL nor an existing path, and a history name has 64 hexadecimal digits, as "
                        + "'history seed' prints it")
            }
            guard !state, settings.bootstrap == nil, settings.port == nil, torrent.addr == nil, torrent.maxUpload == nil
            else {
                throw ValidationError(
                    "--state, --dht.bootstrap, --torrent.port, --addr and --max-upload need a history name")
            }
        }

        func run() async throws {
            guard let name = HistoryName(source) else {
                return try await ImportSession.run("starling", [source], into: target) { session in
                    let importer = try importer(session.chain, session.network)
                    let spans = try await session.importBlocks(with: importer)
                    return try shortfalls(of: importer, head: session.chain.head()?.number ?? 0, spans: spans)
                }
            }
            try await HistoryCommand.run(target.network, torrent, isSeeding: false) { session in
                let importer = try importer(session.chain, session.network)
                var fetcher = try HistoryFetcher(name, into: importer, session.context)
                let end = try await fetcher.fetch(importsState: state).files.last?.blocks.upperBound ?? 0
                guard let head = try session.chain.head() else { return }
                session.context.report(.info("head \(head.number) \(head.hash)"))
                let span = blocks.range.clamped(to: 0..<max(end, head.number + 1))
                let warnings = try shortfalls(of: importer, head: head.number, spans: span.isEmpty ? [] : [span])
                for text in warnings { session.context.report(.warning(text)) }
                if !warnings.isEmpty { throw ExitCode.partial }
            }
        }

        private func shortfalls(of importer: HistoryImporter, head: UInt64, spans: [Range<UInt64>]) throws -> [String] {
            let warnings = try blocks.shortfalls(of: importer, head: head, spans: spans)
            guard importer.extender == nil, let end = spans.last?.upperBound, head + 1 < end else { return warnings }
            return warnings + [
                "\((head + 1..<end).blockText) weren't imported, because this node has no trusted headers for them: "
                    + "sync the node first, or pass --trust-publisher"
            ]
        }

        private func importer(_ chain: ChainStore, _ network: NetworkDefinition) throws -> HistoryImporter {
            HistoryImporter(chain, length: history, range: blocks.range, mode: .offline(try extender(chain, network)))
        }

        /// Returns nil if the consensus rules can't tell whether a block belongs to the chain.
        private func extender(_ chain: ChainStore, _ network: NetworkDefinition) throws -> ChainImporter? {
            let genesis = network.genesis
            let executor = try target.network.applications.executor(
                of: genesis, beside: ProgramOptions.executor(at: nil))
            let choice = try ConsensusChoice(network, key: nil, executor: executor)
            guard !choice.isFollowing || trustPublisher else { return nil }
            var chain = chain
            chain.statesKept = try StateRetention(chain).required(requested: StateHead.rowsKept)
            let rules: any ConsensusRules = choice.consensus.rules
            return ChainImporter(
                chain: chain, config: genesis.config, rules: trustPublisher ? rules.forTrustedSource : rules,
                executor: state ? nil : choice.executor)
        }
    }
}
