import Chain
import Consensus
import EthCrypto
package import EthNode
import Execution
import Files
package import KeyValue
import Primitives
import StarlingLibC
import Storage

/// All files with a validator's signed height. Opening them applies the `SigningRule`, for the CLI and for library programs.
package struct SignedHeightFiles: SignedHeightStore {
    /// Where a file is kept.
    package enum Place: Sendable {
        /// It survives the replacement of the database, but not the loss of the directory.
        case dataDirectory(String)
        /// A directory that the operator has chosen.
        case directory(String)
        /// Beside the key file at this path. Only this place may be read-only.
        case besideKey(String)

        fileprivate var isOptional: Bool { if case .besideKey = self { true } else { false } }

        fileprivate func path(_ name: String) -> String {
            switch self {
            case .dataDirectory(let directory): "\(directory)/\(name)"
            case .directory(let directory): "\(UserPath.expandingTilde(directory))/validator.\(name)"
            case .besideKey(let key): "\(UserPath.expandingTilde(key)).\(name)"
            }
        }

        fileprivate func resolvedPath(_ name: String) -> String {
            let path = path(name)
            let start = path.lastIndex(of: "/").map(path.index(after:)) ?? path.startIndex
            guard let directory = realpath("\(path[..<start]).", nil) else { return path }
            defer { free(directory) }
            return String(cString: directory) + "/" + path[start...]
        }
    }

    /// The file in a database's directory that marks it as restored or rewound.
    package static let rollbackMarker: String = "/ROLLED-BACK"

    /// The record with which the validator starts.
    package let record: SigningRecord
    /// The paths of the files that another process has locked.
    package let locked: [String]
    /// The paths of the read-only files that are ahead of the database. No override lowers them.
    package let ahead: [String]
    /// Why the file beside the key can't be kept up to date; nil if it can, or if there is no such place.
    package private(set) var keyProblem: String?
    private let database: String
    /// Read-only files are kept for their locks.
    private var files: [SignedHeightFile] = []

    /// Writes the genesis block into an empty store. Returns nil unless the node is a validator.
    package init?(_ configuration: EthConfiguration, store: any KeyValueStore, at places: [Place], resumeAfter: UInt64?)
        throws
    {
        guard let producer = configuration.producer else { return nil }
        let chain = ChainStore(store)
        let genesis =
            try chain.canonicalHash(0)
            ?? GenesisState.commit(configuration.genesis, into: chain, networkID: configuration.networkID).hash
        guard let head = try chain.head() else { throw StorageError.damaged(reason: "the head block is missing") }
        var rule = SigningRule(
            key: producer, isFinalAtOnce: configuration.rules.isFinalAtOnce, head: SigningRule.Head(head.header))
        rule.resumeAfter = resumeAfter
        let id = Keccak256.hash(Array("\(producer) \(genesis) \(configuration.genesis.config.chainID)".utf8))
        try self.init(
            rule, id: Hex.encode(id.bytes.prefix(6)), store: store, database: (store as? any KeptInDirectory)?.path,
            at: places, unixTime: UInt64(clamping: time(nil)))
    }

    /// Reads and locks the files, applies the rule, and writes the result to the store and to every place.
    ///
    /// - Parameters:
    ///   - id: identifies the validator and its chain.
    ///   - database: the directory of the store, if it has one.
    package init(
        _ rule: SigningRule, id: String, store: any KeyValueStore, database: String?, at places: [Place],
        unixTime: UInt64
    ) throws {
        let name = SignedHeightFile.namePrefix + id
        let marker = database.map { $0 + Self.rollbackMarker }
        // A key named `validator` in the operator's directory makes two places one.
        var paths: Set<String> = []
        let places = places.filter { paths.insert($0.resolvedPath(name)).inserted }
        let found = try places.map { try SignedHeightFile($0.path(name)) }
        var rule = rule
        rule.isRestored = marker.map { access($0, F_OK) == 0 } ?? false
        record = rule.record(
            from: try SigningRecord.read(from: store), found.compactMap { $0?.copy }, unixTime: unixTime)
        locked = found.compactMap { $0?.copy.access == .locked ? $0?.path : nil }
        ahead = found.compactMap { $0 }.filter { [rule] in
            $0.copy.access == .readOnly && $0.copy.signed.height > rule.head.number + 1
        }.map(\.path)
        self.database = database ?? "-"
        // A node that doesn't sign holds no lock, and leaves the marker for its next start.
        for (place, file) in zip(places, found) where !record.isLocked {
            do { try keep(file, at: place, name: name) } catch let error as FileError {
                if case .exists(let path) = error { throw SignedHeightError(locked: path) }
                guard place.isOptional else { throw error }
                keyProblem = "\(error)"
            }
        }
        try record.write(to: store, and: self)
        guard let marker, rule.isRestored, !record.isLocked else { return }
        guard unlink(marker) == 0 else { throw FileError(errno, marker) }
    }

    private mutating func keep(_ found: SignedHeightFile?, at place: Place, name: String) throws {
        if case .directory(let directory) = place { try Folder.make(UserPath.expandingTilde(directory)) }
        let file = try found ?? SignedHeightFile.create(place.path(name), record.signed, database: database)
        files.append(file)
        if file.copy.access == .readOnly { throw FileError.failed(path: file.path, reason: "it is read-only") }
    }

    package func write(_ signed: SignedHeight) throws(StorageError) {
        for file in files where file.copy.access == .writable {
            do { try file.write(signed, database: database) } catch { throw .failed(reason: "\(error)") }
        }
    }
}
