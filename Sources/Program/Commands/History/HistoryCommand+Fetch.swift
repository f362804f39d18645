import ArgumentParser
import Chain
import Consensus
import Execution
import Networks
import StarlingHistory
import Storage

extension HistoryCommand {
    struct Fetch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "fetch", abstract: "Download the history under a name into the database of a stopped node.",
            usage: "\(StarlingProgram.name) history fetch [<options>] <name>",
            discussion: """
                Missing and pruned blocks are verified against the node's own headers. Blocks above its head are \
                imported through the consensus rules, so an empty data directory works too. If no peer has a whole \
                file, it is restored from shards. After Ctrl-C or a kill, the next run resumes. For a \
                running node, use 'node --history-fetch'.
                """)

        @Argument(
            help: ArgumentHelp("The name that 'history seed' prints.", valueName: "name"), transform: HistoryName.option
        )
        var name: HistoryName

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
        @OptionGroup(title: "Network") var network: NetworkOptions

        func validate() throws {
            guard torrent.torrent.bootstrap != nil else {
                throw ValidationError("pass the address of the publisher or of a holder with --dht.bootstrap HOST:PORT")
            }
        }

        func run() async throws {
            try await HistoryCommand.run(network, torrent, isSeeding: false) { session in
                let extender: ChainImporter? = try extender(session)
                let importer: HistoryImporter = HistoryImporter(
                    session.chain, length: history, mode: .offline(extender))
                var fetcher: HistoryFetcher = try HistoryFetcher(name, into: importer, session.context)
                let manifest: HistoryManifest = try await fetcher.fetch(importsState: state)
                guard let head = try session.chain.head() else { return }
                session.context.report(.info("head \(head.number) \(head.hash)"))
                var missing: [String] = try importer.gaps().map {
                    "\($0.blockText) are still missing, because the manifest doesn't list them: run the node to get them from its peers"
                }
                if extender == nil, let end = manifest.files.last?.blocks.upperBound, head.number + 1 < end {
                    missing.append(
                        "\((head.number + 1..<end).blockText) weren't imported, because this node has no trusted headers for them: "
                            + "sync the node first, or pass --trust-publisher")
                }
                for text in missing { session.context.report(.warning(text)) }
                if !missing.isEmpty { throw ExitCode.partial }
            }
        }

        /// Returns nil if the consensus rules can't tell whether a block belongs to the chain.
        private func extender(_ session: Session) throws -> ChainImporter? {
            let genesis: Genesis = session.network.genesis
            let executor: any BlockExecutor = try network.applications.executor(
                of: genesis, beside: ProgramOptions.executor(at: nil))
            let choice: ConsensusChoice = try ConsensusChoice(session.network, key: nil, executor: executor)
            guard !choice.isFollowing || trustPublisher else { return nil }
            var chain: ChainStore = session.chain
            chain.statesKept = try StateRetention(chain).required(requested: StateHead.rowsKept)
            let rules: any ConsensusRules = choice.consensus.rules
            return ChainImporter(
                chain: chain, config: genesis.config, rules: trustPublisher ? rules.forTrustedSource : rules,
                executor: state ? nil : choice.executor)
        }
    }
}
