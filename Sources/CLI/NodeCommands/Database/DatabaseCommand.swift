import ArgumentParser
import Foundation
import StarlingBlocks
import StarlingCommandSupport
import StarlingEthNode
import StarlingExecution
import StarlingFiles
import StarlingGenesis
package import StarlingKeyValue
import StarlingNodeCore
import StarlingRocksStore
import StarlingRuntime
import StarlingStorage

package struct DatabaseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "db", abstract: "Back up, import, export, verify, repair and prune a node's database.",
        subcommands: [
            Import.self, Export.self, ImportState.self, ExportState.self, Verify.self, Stats.self, Checkpoint.self,
            Prune.self, Rewind.self, Backup.self, Restore.self, Repair.self,
        ])

    /// The options that select a data directory, and access to its database.
    package struct Target: ParsableArguments {
        @OptionGroup var network: NetworkOptions

        package static let columns = NodeCore.columns + EthConfiguration.columns

        var folder: String { network.folder + "/chain" }

        /// What a command does with the database.
        enum Access {
            /// It only reads, so nothing needs to be writable.
            case reading
            case changing
            /// It changes the database, and creates it if there is none.
            case making
        }

        /// The network that a database belongs to.
        typealias Label = (name: String, networkID: UInt64)

        /// Whether `starling dev` created the chain. Its genesis depends on that command's options, so only the
        /// database identifies it.
        var isDevelopment: Bool {
            network.isDevnet && FileManager.default.fileExists(atPath: network.folder + "/dev.json")
        }

        /// Refuses a development chain, whose test methods can change the state so that it no longer matches the block's root.
        func refuseDevelopmentChain(alternative: String) throws {
            guard isDevelopment else { return }
            throw CleanExit.failure(
                "db: \(network.folder) holds a chain of '\(Program.name) dev'; use \(alternative) instead")
        }

        /// Opens the database, and runs `body` on it.
        func withChain(_ access: Access, _ body: (ChainStore, Label) throws -> Void) throws {
            try withStore(access) { store, network in try body(ChainStore(store), network) }
        }

        /// Opens the database, and runs `body` on it.
        func withStore(_ access: Access, _ body: (RocksStore, Label) throws -> Void) throws {
            do {
                if isDevelopment {
                    let store = try open(access)
                    defer { store.close() }
                    guard let identity = try ChainStore(store).identity() else { throw missing }
                    return try body(store, ("dev", identity.networkID))
                }
                let (store, network) = try openChain(access)
                defer { store.close() }
                try body(store, (network.name, network.networkID))
            } catch let status as ExitCode {
                throw status
            } catch {
                throw CleanExit.failure("db: \(error)", isInterrupted: error is Interruption)
            }
        }

        /// Opens the database, and checks that it belongs to the network. The caller must close it.
        func openChain(_ access: Access) throws -> (RocksStore, NetworkDefinition) {
            guard !isDevelopment else {
                throw SetupError(
                    "\(network.folder) holds a chain of '\(Program.name) dev', which can't import blocks; use another --datadir"
                )
            }
            let network = try NodeSetup.network(network)
            let store = try open(access)
            do {
                let chain = ChainStore(store)
                guard try access == .making || chain.head() != nil else { throw missing }
                _ = try GenesisState.commit(network.genesis, into: chain, networkID: network.networkID)
                if access != .reading { try ChainHistory(chain).repairPrunedRange() }
            } catch {
                store.close()
                throw error
            }
            return (store, network)
        }

        private func open(_ access: Access) throws -> RocksStore {
            // Read-only commands pass over the tables in key order. A larger cache would fill with blocks that aren't read again.
            let options: RocksOptions = access == .reading ? RocksOptions(cacheBytes: 8 << 20) : RocksOptions()
            let chain = ChainFolder(path: folder, columns: Self.columns, options: options) { line in
                OutputDescriptor.standardError.writeLine(line)
            }
            guard try access == .making || chain.isPresent() else { throw missing }
            // Open a backup read-only: a normal open would change its files, and invalidate the checksums.
            if access == .reading, BackupChecksums(directory: folder).exists, try !chain.isOfFirstFormat() {
                return try chain.openForReading()
            }
            // Trap Ctrl-C only during backup verification or migration. Afterwards, each command installs its own
            // handler.
            var signals: SignalTrap?
            defer { if signals != nil { for number in [SIGINT, SIGTERM] { signal(number, SIG_DFL) } } }
            do {
                let store = try chain.open(isStopped: {
                    let trap = signals ?? SignalTrap()
                    signals = trap
                    return trap.wasCaught
                })
                guard let store else { throw Interruption("the database migration was interrupted") }
                return store
            } catch StorageError.notWritable where access == .reading {
                return try chain.openForReading()
            }
        }

        var missing: SetupError {
            SetupError("there is no chain in \(network.folder): pass a node's data directory with --datadir")
        }
    }

    /// Returns the first block of the stored history. If even the head lacks its body, that is left to `forEachBlock` to report.
    static func firstBlock(of chain: ChainStore) throws -> UInt64 {
        let complete: UInt64 = try ChainHistory(chain).firstCompleteBlock()
        return try complete > chain.head()?.number ?? 0 ? chain.historyStart() : complete
    }

    /// Calls `body` with each block of the chain from number 1 or the start of the history on, and shows the progress.
    ///
    /// - Parameter numbers: other blocks to visit instead.
    /// - Returns: the number of blocks.
    static func forEachBlock(of chain: ChainStore, in numbers: Range<UInt64>? = nil, _ body: (Block) throws -> Void)
        throws -> UInt64
    {
        let signals = SignalTrap()
        let bar = ProgressLine()
        defer { bar.end() }
        let first = try numbers?.first ?? max(1, firstBlock(of: chain))
        let last = try numbers?.last ?? chain.head()?.number ?? 0
        guard first <= last else { return 0 }
        for number in first...last {
            guard !signals.wasCaught else { throw Interruption("stopped at block \(number) of \(last)") }
            guard let hash = try chain.canonicalHash(number), let block = try chain.block(hash) else {
                throw SetupError(
                    "block \(number) has no body in the database: a node with --sync headers keeps none; with --sync full it "
                        + "downloads them")
            }
            try body(block)
            if number % 256 == 0 { bar.update(done: number - first, of: last - first, "block \(number)") }
        }
        return last - first + 1
    }
}
