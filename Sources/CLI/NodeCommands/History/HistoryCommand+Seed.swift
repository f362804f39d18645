import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingHistory
import StarlingPrimitives
import StarlingStorage

extension HistoryCommand {
    struct Seed: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "seed", abstract: "Export the finalized history of a stopped node, and share it until Ctrl-C.",
            usage: "\(Program.name) history seed [<options>]",
            discussion: """
                Each ere file becomes a torrent. Their manifest is published in the DHT under a name that stays the \
                same, so a later run adds the new blocks to it. The name's key is history/key in the data directory. \
                To share the history of a running node, use 'node --history-seed'.
                """)

        @Flag(help: "Also share a state snapshot of the last exported block, for 'history fetch --state'.")
        var state: Bool = false

        @Option(
            help: ArgumentHelp(
                "Also list the files of an earlier manifest. Holders log its info hash if a newer one drops files.",
                valueName: "hash"),
            transform: { text in
                guard let hash = Hash20(hex: text) else {
                    throw ValidationError("an info hash has 40 hexadecimal digits")
                }
                return hash
            })
        var merge: Hash20?

        @OptionGroup var export: HistoryExportFlags
        @OptionGroup(title: "BitTorrent") var torrent: StandaloneTorrentFlags
        @OptionGroup(title: "Network") var network: NetworkOptions

        func run() async throws {
            try await HistoryCommand.run(network, torrent, isSeeding: true) { session in
                let context: HistoryContext = session.context
                var seeder: HistorySeeder = try HistorySeeder(
                    export.exporter(of: session.chain, network, context.directory), context)
                if let merge { try await seeder.merge(merge) }
                let manifest: HistoryManifest = try await seeder.update(includesRest: true, includesState: state)
                guard !manifest.files.isEmpty else {
                    throw SetupError(
                        "there is nothing to export: the chain ends with block \(try session.chain.head()?.number ?? 0), and no block is "
                            + "both final and stored; on a chain without finality, lower --history-depth")
                }
                context.report(.info("files in \(context.directory.filesPath), with their IPFS CIDs:"))
                for file in manifest.allFiles { context.report(.info("  \(file.name)  \(file.cid)")) }
                context.report(.info("name: \(seeder.name)"))
                context.report(.info("fetch: \(fetchCommand(seeder.name, network, port: session.port))"))
                context.report(.info("seeding; Ctrl-C stops"))
                await seeder.follow()
            }
        }
    }
}
