import ArgumentParser
import StarlingBitTorrent
import StarlingCommandSupport
import StarlingFiles
import StarlingNodeCommands
import StarlingPrimitives
import Synchronization

package struct TorrentCommands: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "torrent",
        abstract: "Create, seed and download torrents (BitTorrent v1).",
        discussion: """
            No DHT node, tracker or mirror is contacted unless an option names it. To share a chain's blocks, use \
            '\(Program.name) history' instead.
            """,
        subcommands: [Create.self, Seed.self, Fetch.self])

    struct Create: ParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Write the .torrent file of a file or directory, and print its magnet link.")

        @Argument(help: "The file or directory.", completion: .file())
        var path: String

        @Option(help: ArgumentHelp("The file to write. Default: NAME.torrent.", valueName: "file"), completion: .file())
        var output: String?

        @Option(
            help: ArgumentHelp(
                "Piece size in KiB, a power of two from 16 to 16384. Default: chosen from the total size.",
                valueName: "size"))
        var pieceSize: UInt16?

        @Option(help: ArgumentHelp("HTTP mirror to list in the file. Repeatable.", valueName: "url"))
        var mirror: [String] = []

        @Option(help: ArgumentHelp("Tracker to list in the file. Repeatable.", valueName: "url"))
        var tracker: [String] = []

        func run() throws {
            do {
                var torrent: Metainfo = try Metainfo(hashing: path, pieceLength: pieceSize.map { Int($0) << 10 })
                (torrent.mirrors, torrent.trackers) = (mirror, tracker)
                let file = output ?? torrent.name + ".torrent"
                try AtomicFile.write(torrent.encoded, to: file, replacing: false)
                // Scripts read the magnet link from standard output.
                OutputDescriptor.standardError.writeLine("Wrote \(file.visible).")
                print(MagnetLink(infoHash: torrent.infoHash, name: torrent.name, mirrors: mirror, trackers: tracker))
            } catch {
                throw CleanExit.failure("starling: \(error)")
            }
        }
    }

    struct Seed: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Share a file or directory until Ctrl-C, and print its magnet link.")

        @Argument(help: "The file or directory.", completion: .file())
        var path: String

        @Option(
            help: ArgumentHelp("Seed this existing torrent of the path, instead of creating one.", valueName: "file"),
            completion: .file())
        var torrent: String?

        @OptionGroup(title: "Sources") var sources: SourceFlags
        @OptionGroup(title: "Network") var network: StandaloneTorrentFlags

        func run() async throws {
            let content = UserPath(path)
            let metainfo: Metainfo
            do { metainfo = try torrent.map(Metainfo.init(file:)) ?? Metainfo(hashing: path) } catch {
                throw CleanExit.failure("starling: \(error)")
            }
            guard metainfo.name == content.name else {
                throw CleanExit.failure(
                    "starling: the torrent's content is named \(metainfo.name); rename \(path) to that")
            }
            let chosen: TorrentSources = try sources.choose(listed: metainfo.mirrors, metainfo.trackers)
            try await network.withNode(isServer: true) { node in
                let progress = ProgressLine()
                defer { progress.end() }
                node.warnIfRestricted(chosen.peers, "peer")
                try await node.seed(
                    metainfo, from: content.directory, sources: chosen, onStatus: progress.show)
                progress.end()
                OutputDescriptor.standardOutput.writeLine(
                    "\(MagnetLink(infoHash: metainfo.infoHash, name: metainfo.name))")
                try await node.keepSeeding(metainfo)
            }
        }
    }

    struct Fetch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "Download a torrent, and verify each piece.",
            discussion: "After an interruption, run the same command again. Verified pieces aren't downloaded twice.")

        @Argument(help: "A .torrent file, a magnet link or an info hash.", completion: .file())
        var torrent: String

        @Option(help: ArgumentHelp("The directory for the files.", valueName: "directory"), completion: .directory)
        var dir: String = "."

        @Option(
            help: ArgumentHelp(
                "Download only the files with this name or path, or in this directory of the torrent. It may contain the "
                    + "wildcards *, ? and [a-z]. Repeatable.", valueName: "pattern"))
        var select: [String] = []

        @Flag(help: "Print the sizes and paths of the selected files, instead of downloading them.")
        var list: Bool = false

        @Flag(
            help:
                "Overwrite existing files that differ from the torrent's, such as edited or damaged ones. A longer file is never truncated."
        )
        var overwrite: Bool = false

        @Flag(help: "Keep seeding after the download, until Ctrl-C.")
        var seed: Bool = false

        @OptionGroup(title: "Sources") var sources: SourceFlags
        @OptionGroup(title: "Network") var network: StandaloneTorrentFlags

        func validate() throws {
            if list, seed || overwrite {
                throw ValidationError("--list downloads no files; remove --seed and --overwrite")
            }
        }

        func run() async throws {
            let (link, known): (MagnetLink, Metainfo?) = try read()
            if list, let known { return try Self.printFiles(of: known, select) }
            let chosen: TorrentSources = try sources.choose(listed: link.mirrors, link.trackers)
            let isReachable: Bool = network.torrent.port != nil || network.torrent.bootstrap != nil
            guard isReachable || !link.peers.isEmpty || !(sources.peer + chosen.mirrors + chosen.trackers).isEmpty
            else {
                let listed: String = (link.mirrors + link.trackers).isEmpty ? "" : "--listed-sources, "
                throw ValidationError(
                    "the download has no source; add \(listed)--peer, --dht.bootstrap, --mirror or --tracker")
            }
            let resume: String = "Interrupted. Run the same command again to resume."
            let options = DownloadOptions(files: select, overwrites: overwrite)
            try await network.withNode(isServer: seed, interrupted: resume) { [dir, seed, list] node in
                let progress = ProgressLine()
                defer { progress.end() }
                node.warnIfRestricted(link.peers + chosen.peers, "peer")
                let metainfo: Metainfo
                if list {
                    metainfo = try await node.metadata(of: link, sources: chosen, onStatus: progress.show)
                } else if let known {
                    try await node.download(known, to: dir, sources: chosen, options: options, onStatus: progress.show)
                    metainfo = known
                } else {
                    metainfo = try await node.download(
                        link, to: dir, sources: chosen, options: options, onStatus: progress.show)
                }
                progress.end()
                guard !list else { return try Self.printFiles(of: metainfo, options.files) }
                let files = try metainfo.select(options.files)
                let size = formatSize(files.reduce(0) { $0 + metainfo.files[$1].length })
                let part =
                    options.files.isEmpty
                    ? "" : "\(files.count) of \(counted(try metainfo.select([]).count, "file")) in "
                let received: String = formatSize(node.status(of: link.infoHash)?.downloadedBytes ?? 0)
                OutputDescriptor.standardOutput.writeLine(
                    "Verified \(part)\(dir)/\(metainfo.name): \(size), \(received) downloaded."
                )
                if seed { try await node.keepSeeding(metainfo) }
            }
        }

        private static func printFiles(of metainfo: Metainfo, _ patterns: [String]) throws {
            do {
                for index in try metainfo.select(patterns) {
                    let size = formatSize(metainfo.files[index].length)
                    print(
                        String(repeating: " ", count: max(0, 9 - size.count))
                            + "\(size)  \(metainfo.files[index].path.visible)")
                }
            } catch {
                throw CleanExit.failure("starling: \(error)")
            }
        }

        private func read() throws -> (MagnetLink, Metainfo?) {
            do {
                if torrent.lowercased().hasPrefix("magnet:") { return (try MagnetLink(torrent), nil) }
                if let infoHash = Hash20(hex: torrent) { return (MagnetLink(infoHash: infoHash), nil) }
                let known: Metainfo = try Metainfo(file: torrent)
                return (MagnetLink(infoHash: known.infoHash, mirrors: known.mirrors, trackers: known.trackers), known)
            } catch {
                throw CleanExit.failure("starling: \(error)")
            }
        }
    }
}

extension Metainfo {
    fileprivate init(file path: String) throws {
        let bytes: [UInt8] = try InputFile.bytes(path, .torrent)
        do throws(MetainfoError) { try self.init(bytes) } catch { throw SetupError("\(path): \(error)") }
    }

    /// Creates the torrent of a file or directory, and shows the progress of hashing.
    fileprivate init(hashing path: String, pieceLength: Int? = nil) throws {
        let progress: Mutex<(line: ProgressLine, bytes: Int)> = Mutex((ProgressLine(), 0))
        defer { progress.withLock { $0.line.end() } }
        try self.init(contentsOf: path, pieceLength: pieceLength) { count in
            progress.withLock { progress in
                progress.bytes += count
                if progress.bytes > 100_000_000 {
                    progress.line.show("hashing, \(formatSize(progress.bytes))")
                }
            }
        } onSkip: {
            warn($0)
        }
    }
}

extension TorrentNode {
    /// Shows the upload until Ctrl-C.
    fileprivate func keepSeeding(_ torrent: Metainfo) async throws {
        let (progress, output): (ProgressLine, OutputDescriptor) = (ProgressLine(), .standardError)
        let size = formatSize(status(of: torrent.infoHash)?.totalBytes ?? torrent.totalLength)
        output.writeLine("Seeding \(size) on \(portsText). Ctrl-C stops.")
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            // The torrent has failed, and a warning has already given the reason.
            guard let status = status(of: torrent.infoHash) else { throw ExitCode.failure }
            if output.isScreen || status.uploadRate > 0 { progress.show(status) }
        }
        progress.end()
    }
}
