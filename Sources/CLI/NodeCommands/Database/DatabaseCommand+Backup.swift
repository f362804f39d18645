import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingRuntime

extension DatabaseCommand {
    struct Backup: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "backup", abstract: "Back up the data directory of a running or stopped node.",
            usage: "\(Program.name) db backup [<options>] <directory>",
            discussion: """
                The backup has the database, the pending local transactions and the files nodekey and \
                history/key, so keep it secret. Back up the genesis file and other key files separately.
                """)

        @Argument(
            help: ArgumentHelp("A new or empty directory for the backup.", valueName: "directory"),
            completion: .directory)
        var path: String

        @OptionGroup var target: Target

        func run() throws {
            let directory = UserPath.expandingTilde(path)
            let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
            guard names.allSatisfy({ $0 == "lost+found" || DataDirectoryCopy.isPartialCopy($0) }) else {
                throw CleanExit.failure("db: \(path) isn't empty; choose a new directory")
            }
            let head = try DatabaseCommand.copyDirectory(target.network.folder, to: directory, isBackup: true)
            print("backed up block \(head) to \(path)")
        }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore", abstract: "Restore a backup into a data directory that has no chain.",
            usage: "\(Program.name) db restore [<options>] <directory>",
            discussion:
                """
                An existing node key is kept. A validator's backup runs under a node ID of its own until it starts with \
                the validator key. Any other backup has the original's ID, so pass --nodekey to run both at once.
                """)

        @Argument(
            help: ArgumentHelp("The directory that 'db backup' wrote.", valueName: "directory"), completion: .directory)
        var path: String

        @OptionGroup var target: Target

        func run() throws {
            let head = try DatabaseCommand.copyDirectory(UserPath.expandingTilde(path), to: target.network.folder)
            print("restored block \(head) to \(target.network.datadir)")
            print("JWT secrets aren't in a backup: copy the former files, or clients need new tokens")
        }
    }

    /// Returns the number of the copy's head block.
    fileprivate static func copyDirectory(_ source: String, to target: String, isBackup: Bool = false) throws -> UInt64
    {
        guard !source.isEmpty, !target.isEmpty else { throw CleanExit.failure("db: a directory name is empty") }
        FileDescriptors.raiseLimit()
        let signals = SignalTrap()
        let bar = ProgressLine()
        defer { bar.end() }
        do {
            return try DataDirectoryCopy(source: source, target: target, isBackup: isBackup).run { share in
                bar.update(share, "copying and verifying")
                return !signals.wasCaught
            }
        } catch {
            throw CleanExit.failure("db: \(error)", isInterrupted: signals.wasCaught)
        }
    }
}
