import ArgumentParser
import Foundation
import StarlingArchives
import StarlingCommandSupport
import StarlingFiles
import StarlingPrimitives
import StarlingRuntime

package struct CIDCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "cid", abstract: "Print the IPFS content identifiers of files, or export them as a CAR file.",
        discussion: """
            Each CID is the one that 'ipfs add --cid-version 1' gives the file: raw leaves of 256 KiB in a balanced \
            DAG. 'ipfs dag import' reads the CAR file, and pins each file under its CID. This command uses no network.

            The CAR file gets its name once it is complete; Ctrl-C leaves nothing behind.
            """)

    @Argument(
        help: ArgumentHelp("Files to hash; - for standard input, except with --car.", valueName: "file"),
        completion: .file())
    var paths: [String]

    @Option(
        help: ArgumentHelp(
            "Also write the files to this CARv1 file, which must not exist; - for standard output.", valueName: "path"),
        completion: .file())
    var car: String?

    func run() throws {
        let bar = ProgressLine()
        // Without a CAR file there is nothing to clean up, and Ctrl-C must also end a wait for a pipe.
        let signals: SignalTrap? = car == nil ? nil : SignalTrap()
        let total: UInt64 = paths.reduce(0) { $0 &+ Self.size(of: $1) } &* (car == nil ? 1 : 2)
        var done: UInt64 = 0
        func progress(_ bytes: Int) -> Bool {
            let before: UInt64 = done
            done += UInt64(bytes)
            if done >> 24 != before >> 24 { bar.update(done: done, of: max(done, total), "\(done >> 20) MiB read") }
            return signals?.wasCaught != true
        }
        // Standard output may be the CAR file.
        let output: OutputDescriptor = car.map(OutputFile.isStandardOutput) == true ? .standardError : .standardOutput
        do throws(ArchiveError) {
            defer { bar.end() }
            for path in paths { try Self.check(path) }
            var roots: [CID]?
            if let car { roots = try CARFile.write(files: paths, to: car, progress: progress) }
            for (index, path) in paths.enumerated() {
                let cid: CID = if let roots { roots[index] } else { try CID(ofFile: path, progress: progress) }
                bar.end()
                let failure: Int32 = output.write(Array("\(cid)  \(path.visible)\n".utf8)).error
                guard failure == 0 else { throw .unwritable(FileError(failure, "the output")) }
            }
        } catch {
            throw CleanExit.failure("cid: \(error)", isInterrupted: signals?.wasCaught == true)
        }
    }

    /// Checks that a file is readable, so that a mistyped name is reported before any file is hashed.
    private static func check(_ path: String) throws(ArchiveError) {
        guard path != "-", access(path, R_OK) != 0 else { return }
        throw .unreadable(path: path, reason: InputError.words(errno))
    }

    private static func size(of path: String) -> UInt64 {
        var status: stat = stat()
        return stat(path, &status) == 0 ? UInt64(clamping: status.st_size) : 0
    }
}
