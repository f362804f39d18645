import Chain
import Cluster
import Consensus
import EthCrypto
import EthNode
import Execution
import Files
import Foundation
import KeyValue
import NodeCore
import Primitives
import RocksStore
import Storage

/// The files with the highest block that a validator may have signed: one in its data directory, and others that outlive it.
///
/// Each has the number on its first line, the path of the database on its second, and a copy of the number on its third. They are locked while the node runs.
struct SignedHeightFiles: SignedHeightStore {
    private struct File: Sendable {
        let path: String
        let lock: FileLock
        /// The content when the node started.
        var height: UInt64
        let database: String
    }

    /// The file in a database's directory that marks it as restored or rewound.
    static let rollbackMarker: String = "/ROLLED-BACK"
    /// All numbers have the same width, so that one write within a sector replaces the previous one.
    private static let digits: Int = 20

    private let database: String
    private var files: [File] = []
    private(set) var warnings: [String] = []

    /// Opens the files, and decides whether the validator must wait before it signs. Returns nil for other nodes.
    init?(_ setup: NodeSetup, _ options: SealingOptions, keyPath: String?, _ store: any KeyValueStore) throws {
        guard let producer = setup.chain.producer else { return nil }
        database = URL(fileURLWithPath: setup.chainFolder).resolvingSymlinksInPath().path
        let chain = ChainStore(store)
        let storedGenesis = try chain.canonicalHash(0)
        let genesis =
            try storedGenesis
            ?? GenesisState.commit(setup.chain.genesis, into: chain, networkID: setup.chain.networkID).hash
        let id = Keccak256.hash(Array("\(producer) \(genesis) \(setup.chain.genesis.config.chainID)".utf8))
        let name = DataDirectory.signedHeightPrefix + Hex.encode(id.bytes.prefix(6))
        try open(setup.folder + "/" + name)
        try openOutside(name, directory: options.heightDirectory, keyPath: keyPath)

        let head = try chain.head()
        let rules = setup.chain.rules
        let isOnlyValidator = (head.flatMap { try? rules.producers(after: $0, chain: chain) }?.all.count ?? 1) == 1
        // A founder needs nobody else to finalize a second chain, so it never gets the benefit of the doubt.
        if storedGenesis == nil, !(isOnlyValidator && rules.isFinalAtOnce) {
            try forgetOtherNetworks(warns: rules.isFinalAtOnce)
        }
        let marker = setup.chainFolder + Self.rollbackMarker
        let isRestored = FileManager.default.fileExists(atPath: marker)
        let record = try SigningRecord.reconcile(
            store, with: self, isRestored: isRestored, isAlone: isOnlyValidator && !setup.node.node.hasConfiguredPeers,
            newestBlock: options.resumeBlock, unixTime: UInt64(max(0, Date().timeIntervalSince1970)))
        if isRestored { try FileManager.default.removeItem(atPath: marker) }
        guard let block = options.resumeBlock, let head else { return }
        let effect =
            record.awaited == .unneeded && block == head.number
            ? "lets this validator sign" : "has no effect on block \(head.number)"
        warnings.append(
            "\(Standstill.resumeOption) \(block) \(effect); remove it, or it could fork the chain after another restore"
        )
    }

    private mutating func openOutside(_ name: String, directory: String?, keyPath: String?) throws {
        if let directory = directory.map(UserPath.expandingTilde) {
            try Folder.make(directory)
            try open("\(directory)/validator.\(name)")
        }
        guard let keyPath, !["-", "/dev/stdin"].contains(keyPath) else { return }
        do {
            try open("\(UserPath.expandingTilde(keyPath)).\(name)")
        } catch let error as FileError {
            guard directory == nil else { return }
            warnings.append(
                "\(error), so this validator wouldn't notice the loss of its data directory; "
                    + "set --miner.height-dir to a directory on another volume")
        }
    }

    private mutating func open(_ path: String) throws {
        if !FileManager.default.fileExists(atPath: path) {
            try AtomicFile.write(content(0), to: path, replacing: false)
        }
        guard let lock = try FileLock(path) else {
            return warnings.append(
                "another running node uses this validator key, and has locked \(path); stop one of the two")
        }
        let content = try Self.parse(path)
        files.append(File(path: path, lock: lock, height: content.height, database: content.database))
    }

    static func parse(_ path: String) throws(SetupError) -> (height: UInt64, database: String) {
        let lines = String(decoding: FileManager.default.contents(atPath: path) ?? Data(), as: UTF8.self).split(
            separator: "\n")
        guard lines.count >= 2, lines[0].count == digits, let height = UInt64(lines[0]),
            lines.dropFirst(2).prefix(1).allSatisfy({ !$0.hasPrefix("=") || $0.dropFirst() == lines[0] })
        else {
            throw SetupError(
                "\(path) is damaged; let the node catch up without its validator key, and then delete the file")
        }
        return (height, String(lines[1]))
    }

    /// A new database beside an intact one starts another network with the same keys, as tests often do. Nothing was lost.
    private mutating func forgetOtherNetworks(warns: Bool) throws(FileError) {
        for (index, file) in files.enumerated()
        where file.height > 0 && file.database != database && RocksStore.isPresent(at: file.database) {
            try file.lock.overwrite(with: content(0), path: file.path)
            files[index].height = 0
            guard warns else { continue }
            warnings.append(
                "this key has signed up to block \(file.height) in \(file.database), and now starts a new network; "
                    + "to rejoin the old one, run without the key until the node has caught up")
        }
    }

    private func content(_ height: UInt64) -> [UInt8] {
        let number = (String(repeating: "0", count: Self.digits) + "\(height)").suffix(Self.digits)
        return Array("\(number)\n\(database)\n=\(number)\n".utf8)
    }

    /// Returns the height when the node started.
    func read() -> UInt64 { files.map(\.height).max() ?? 0 }

    func write(_ height: UInt64) throws(StorageError) {
        for file in files {
            do { try file.lock.overwrite(with: content(height), path: file.path) } catch {
                throw .failed(reason: "\(error)")
            }
        }
    }
}
