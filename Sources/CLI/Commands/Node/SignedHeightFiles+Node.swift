import Consensus
import EthNode
import EthService
import Files
import Foundation
import KeyValue
import NodeCore
import RocksStore

// The `node` command stores a validator's highest signed height in the data directory. Further copies, beside the key
// and in `--miner.height-dir`, survive the loss of that directory.
extension SignedHeightFiles {
    /// The file in a database's directory that marks it as restored or rewound.
    static let rollbackMarker: String = "/ROLLED-BACK"

    /// Opens the files, and decides whether the validator must wait before it signs. Returns nil for other nodes.
    init?(
        _ setup: NodeSetup, _ options: SealingOptions, keyPath: String?, _ store: any KeyValueStore,
        warn: (String) -> Void
    ) throws {
        let database = URL(fileURLWithPath: setup.chainFolder).resolvingSymlinksInPath().path
        try self.init(setup.chain, store: store, database: database)
        try open(setup.folder + "/" + name, warn: warn)
        try openOutside(directory: options.heightDirectory, keyPath: keyPath, warn: warn)

        // A new database beside an intact one starts another network with the same keys, as tests often do. Nothing was
        // lost. The only validator of a chain with instant finality is excluded: it could finalize a conflicting chain
        // alone.
        let isFinalAtOnce = setup.chain.rules.isFinalAtOnce
        if isNewDatabase, !(isOnlyValidator && isFinalAtOnce) {
            for other in try forgetOtherDatabases(exists: RocksStore.isPresent) where isFinalAtOnce {
                warn(
                    "this key has signed up to block \(other.height) in \(other.database), and now starts a new network; "
                        + "to rejoin the old one, run without the key until the node has caught up")
            }
        }
        let marker = setup.chainFolder + Self.rollbackMarker
        let isRestored = FileManager.default.fileExists(atPath: marker)
        let record = try reconcile(
            isRestored: isRestored, hasPeers: setup.node.node.hasConfiguredPeers, newestBlock: options.resumeBlock)
        if isRestored { try FileManager.default.removeItem(atPath: marker) }
        guard let block = options.resumeBlock, let head else { return }
        let effect =
            record.awaited == .unneeded && block == head ? "lets this validator sign" : "has no effect on block \(head)"
        warn(
            "\(Standstill.resumeOption) \(block) \(effect); remove it, or it could fork the chain after another restore"
        )
    }

    private mutating func openOutside(directory: String?, keyPath: String?, warn: (String) -> Void) throws {
        if let directory { try open(prepare(directory), warn: warn) }
        guard let keyPath, !["-", "/dev/stdin"].contains(keyPath) else { return }
        do {
            try open("\(UserPath.expandingTilde(keyPath)).\(name)", warn: warn)
        } catch let error as FileError {
            guard directory == nil else { return }
            warn(
                "\(error), so this validator wouldn't notice the loss of its data directory; "
                    + "set --miner.height-dir to a directory on another volume")
        }
    }

    private mutating func open(_ path: String, warn: (String) -> Void) throws {
        if try !open(path) { warn("\(SignedHeightError(locked: path))") }
    }
}
