import ArgumentParser
import Foundation
import StarlingArchives
import StarlingBlocks
import StarlingCommandSupport
import StarlingFiles
import StarlingHistory
import StarlingPrimitives
import StarlingRLP
import StarlingRuntime
import StarlingStorage

extension DatabaseCommand {
    struct Export: ParsableCommand {
        /// The format of exported blocks.
        enum Format: String, ExpressibleByArgument, CaseIterable {
            case rlp, era1, ere
        }

        static let configuration = CommandConfiguration(
            commandName: "export", abstract: "Export the chain's blocks to a file.",
            usage: "\(Program.name) db export [<options>] <path>",
            discussion: """
                rlp writes one file with all blocks from number 1 on, which 'geth import' reads. era1 writes \
                archives of 8192 blocks with their receipts into a directory, like 'geth export-history'; it \
                supports only pre-merge blocks. ere is its successor, for blocks before and after the merge. Both \
                add checksums.txt and index.html, so that a web server can serve the directory as a mirror.

                A file gets its final name once it is complete. If the node pruned old blocks (--history), rlp writes \
                the rest and exits with 2; era1 and ere write nothing and exit with 1.
                """)

        @Argument(
            help: ArgumentHelp(
                "File to write, which must not exist; - for standard output; a directory for era1 and ere.",
                valueName: "path"),
            completion: .file())
        var path: String

        @Option(help: ArgumentHelp("Format of the blocks: rlp, era1 or ere.", valueName: "format"))
        var format = Format.rlp

        @OptionGroup var target: Target

        func validate() throws {
            guard format == .rlp || path != "-" else {
                throw ValidationError("--format \(format) writes several files; name a directory instead of -")
            }
            if let end = [".gz", ".xz", ".zst", ".bz2", ".lz4"].first(where: path.hasSuffix) {
                throw ValidationError(
                    "\(path): this command doesn't compress; use '\(Program.name) db export - | gzip > "
                        + "\(path)', or the compressor for \(end)")
            }
        }

        func run() throws {
            try target.withChain(.reading) { chain, network in
                let count: UInt64
                switch format {
                case .rlp:
                    let file = try OutputFile(path)
                    count = try DatabaseCommand.forEachBlock(of: chain) { block in try file.write(block.rlp) }
                    try file.finish()
                case .era1: count = try exportEra1(chain, named: prepareArchives(chain, network))
                case .ere: count = try exportEre(chain, named: prepareArchives(chain, network))
                }
                // If the blocks go to standard output, print the summary to standard error.
                let output = OutputFile.isStandardOutput(path) ? OutputDescriptor.standardError : .standardOutput
                output.writeLine(counted(count, "block"))
                let start = try DatabaseCommand.firstBlock(of: chain)
                guard start > 1 else { return }
                warn(
                    "blocks before \(start) are missing: this node pruned them (--history), or never downloaded them"
                )
                throw ExitCode.partial
            }
        }

        /// Creates the directory, and returns the network's name for the files in it.
        private func prepareArchives(_ chain: ChainStore, _ network: Target.Label) throws -> String {
            guard try DatabaseCommand.firstBlock(of: chain) == 0 else {
                throw SetupError(
                    "old blocks were pruned (--history) or never downloaded, and an archive needs them: use --format rlp"
                )
            }
            try Folder.make(path)
            return network.name.split(separator: "/").last.map(String.init) ?? "chain"
        }

        /// Writes ere archives, and returns the number of blocks, including the genesis block.
        private func exportEre(_ chain: ChainStore, named name: String) throws -> UInt64 {
            guard let last = try chain.head()?.number else { return 0 }
            let signals: SignalTrap = SignalTrap()
            let bar = ProgressLine()
            defer { bar.end() }
            let checksums = "\(path)/\(MirrorIndex.checksumsName)"
            guard !FileManager.default.fileExists(atPath: checksums) else { throw FileError.exists(path: checksums) }
            var entries: [MirrorIndex.Entry] = []
            for first in stride(from: 0, through: last, by: EreWriter.capacity) {
                let count: UInt64 = min(UInt64(EreWriter.capacity), last - first + 1)
                var writer: EreWriter = try EreWriter(first...first + count - 1, of: chain)
                let file: OutputFile = try OutputFile(path + "/unfinished")
                while let bytes = try writer.next() {
                    guard !signals.wasCaught else { throw Interruption("stopped at block \(first) of \(last)") }
                    try file.write(bytes)
                    let done: UInt64 = first + UInt64(writer.progress * Double(count))
                    bar.update(done: done, of: last + 1, "block \(done)")
                }
                try file.finish(as: writer.name(network: name))
                entries.append(
                    MirrorIndex.Entry(
                        name: writer.name(network: name), blocks: first..<first + count, checksum: writer.checksum))
            }
            try writeIndex(entries)
            return last + 1
        }

        private func writeIndex(_ entries: [MirrorIndex.Entry]) throws {
            for (name, text) in MirrorIndex.contents(entries) {
                do { try AtomicFile.write(text.utf8, to: "\(path)/\(name)", replacing: false) } catch .exists {
                    warn(
                        "\(path)/\(name) already exists, and doesn't list the new files: for a mirror, use an empty directory"
                    )
                }
            }
        }

        /// Writes era1 archives, and returns the number of blocks, including the genesis block.
        private func exportEra1(_ chain: ChainStore, named name: String) throws -> UInt64 {
            var entries: [MirrorIndex.Entry] = []
            var archive = try ArchiveFile(folder: path, network: name)
            guard let genesis = try chain.canonicalHash(0), let block = try chain.block(genesis) else { return 0 }
            try archive.append(block, chain)
            let count = try DatabaseCommand.forEachBlock(of: chain) { block in
                guard !block.header.difficulty.isZero else {
                    throw SetupError(
                        "block \(block.number) is post-merge, and era1 supports only pre-merge blocks: use --format rlp"
                    )
                }
                if archive.isFull {
                    entries.append(try archive.finish())
                    archive = try ArchiveFile(folder: path, network: name)
                }
                try archive.append(block, chain)
            }
            try writeIndex(entries + [archive.finish()])
            return count + 1
        }
    }
}

/// An era1 file that is being written. It gets its name when it is complete.
private struct ArchiveFile {
    private let folder: String
    private let network: String
    private let file: OutputFile
    private var writer = EraWriter()
    private var first: UInt64?

    init(folder: String, network: String) throws(FileError) {
        self.folder = folder
        self.network = network
        file = try OutputFile(folder + "/unfinished")
    }

    var isFull: Bool { writer.count == EraWriter.capacity }

    mutating func append(_ block: Block, _ chain: ChainStore) throws {
        guard let total = try chain.totalDifficulty(block.hash) else {
            throw SetupError("the total difficulty of block \(block.number) isn't in the database: use --format rlp")
        }
        let stored = try chain.receipts(block.hash)
        guard let receipts = stored ?? (block.transactions.isEmpty ? [] : nil) else {
            throw SetupError(
                "the receipts of block \(block.number) aren't in the database: run the node to download them")
        }
        first = first ?? block.number
        try file.write(writer.append(block, receipts: receipts, totalDifficulty: total))
    }

    mutating func finish() throws -> MirrorIndex.Entry {
        let (bytes, root) = writer.finish()
        try file.write(bytes)
        let first = first ?? 0
        let name = EraWriter.name(network: network, first: first, root: root)
        try file.finish(as: name)
        return MirrorIndex.Entry(
            name: name, blocks: first..<first + UInt64(writer.count),
            checksum: try FileChecksum.sha256(of: "\(folder)/\(name)"))
    }
}
