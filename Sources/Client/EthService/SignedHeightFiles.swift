import Chain
import Consensus
import EthCrypto
package import EthNode
import Execution
package import Files
package import KeyValue
import Primitives
import StarlingLibC
import Storage

/// The files with the highest block that a validator may have signed. They are locked while the node runs.
///
/// Each file has three lines: the block number padded to 20 digits, the path of the database, and `=` followed by a
/// copy of the number, which detects damage. Earlier releases wrote no third line, so it is optional.
package struct SignedHeightFiles: SignedHeightStore {
    private struct File: Sendable {
        let path: String
        let lock: FileLock
        /// The content when the node started.
        var height: UInt64
        let database: String
    }

    package static let namePrefix: String = "signed-height-"
    /// All numbers have the same width, so that one write within a sector replaces the previous one.
    private static let digits: Int = 20

    /// The end of each file's name. It identifies the validator and its chain.
    package let name: String
    package let isNewDatabase: Bool
    package let isOnlyValidator: Bool
    package let head: UInt64?
    private let store: any KeyValueStore
    private let database: String
    private var files: [File] = []

    /// Writes the genesis block into an empty store. Returns nil unless the node is a validator.
    ///
    /// - Parameter database: the path of the store.
    package init?(_ configuration: EthConfiguration, store: any KeyValueStore, database: String) throws {
        guard let producer = configuration.producer else { return nil }
        let chain = ChainStore(store)
        let storedGenesis = try chain.canonicalHash(0)
        let genesis =
            try storedGenesis
            ?? GenesisState.commit(configuration.genesis, into: chain, networkID: configuration.networkID).hash
        let id = Keccak256.hash(Array("\(producer) \(genesis) \(configuration.genesis.config.chainID)".utf8))
        let head = try chain.head()
        let validators = head.flatMap { try? configuration.rules.producers(after: $0, chain: chain) }
        name = Self.namePrefix + Hex.encode(id.bytes.prefix(6))
        isNewDatabase = storedGenesis == nil
        // If the validators can't be determined, the node counts as the only one.
        isOnlyValidator = validators?.all.count ?? 1 == 1
        self.head = head?.number
        self.store = store
        self.database = database
    }

    /// Creates a directory that the operator has chosen, and returns the path of the file in it.
    package func prepare(_ directory: String) throws(FileError) -> String {
        let directory = UserPath.expandingTilde(directory)
        try Folder.make(directory)
        return "\(directory)/validator.\(name)"
    }

    /// Opens or creates a file. Returns false if another process has locked it.
    package mutating func open(_ path: String) throws -> Bool {
        if access(path, F_OK) != 0 { try AtomicFile.write(content(0), to: path, replacing: false) }
        guard let lock = try FileLock(path) else { return false }
        let content = try Self.parse(path)
        files.append(File(path: path, lock: lock, height: content.height, database: content.database))
        return true
    }

    package static func parse(_ path: String) throws(SignedHeightError) -> (height: UInt64, database: String) {
        let lines = String(decoding: (try? InputFile.bytes(path, .key)) ?? [], as: UTF8.self).split(separator: "\n")
        // The third line is checked only if it begins with `=`.
        guard lines.count >= 2, lines[0].count == digits, let height = UInt64(lines[0]),
            lines.dropFirst(2).prefix(1).allSatisfy({ !$0.hasPrefix("=") || $0.dropFirst() == lines[0] })
        else {
            throw SignedHeightError(
                description:
                    "\(path) is damaged; let the node catch up without its validator key, and then delete the file")
        }
        return (height, String(lines[1]))
    }

    /// Resets the files whose height belongs to another database that still exists, and returns their former content.
    package mutating func forgetOtherDatabases(exists: (String) -> Bool) throws(FileError)
        -> [(height: UInt64, database: String)]
    {
        var forgotten: [(height: UInt64, database: String)] = []
        for (index, file) in files.enumerated() where file.height > 0 && file.database != database {
            guard exists(file.database) else { continue }
            try file.lock.overwrite(with: content(0), path: file.path)
            files[index].height = 0
            forgotten.append((file.height, file.database))
        }
        return forgotten
    }

    /// Decides whether the validator must wait before it signs; see `SigningRecord.reconcile`.
    @discardableResult
    package func reconcile(isRestored: Bool, hasPeers: Bool, newestBlock: UInt64?) throws(StorageError) -> SigningRecord
    {
        try SigningRecord.reconcile(
            store, with: self, isRestored: isRestored, isAlone: isOnlyValidator && !hasPeers, newestBlock: newestBlock,
            unixTime: UInt64(clamping: time(nil)))
    }

    private func content(_ height: UInt64) -> [UInt8] {
        let number = (String(repeating: "0", count: Self.digits) + "\(height)").suffix(Self.digits)
        return Array("\(number)\n\(database)\n=\(number)\n".utf8)
    }

    /// Returns the height when the node started.
    package func read() -> UInt64 { files.map(\.height).max() ?? 0 }

    package func write(_ height: UInt64) throws(StorageError) {
        for file in files {
            do { try file.lock.overwrite(with: content(height), path: file.path) } catch {
                throw .failed(reason: "\(error)")
            }
        }
    }
}
