import StarlingBlocks
import StarlingEthCrypto
package import StarlingEthNode
import StarlingExecution
import StarlingFiles
package import StarlingKeyValue
import StarlingLibC
import StarlingPrimitives
import StarlingStorage

/// All files with a validator's signed height. Opening them applies the `SigningRule`, for the CLI and for library programs.
package struct SignedHeightFiles: SignedHeightStore {
    /// The file in a database's directory that marks it as restored or rewound.
    package static let rollbackMarker: String = "/ROLLED-BACK"

    /// The record with which the validator starts.
    package let record: SigningRecord
    /// The files, including read-only and locked ones.
    package private(set) var files: [SignedHeightFile] = []
    private let database: String

    /// Writes the genesis block into an empty store. Returns nil unless the node is a validator.
    package init?(
        _ configuration: EthConfiguration, store: any KeyValueStore, in directories: [String],
        optional: String? = nil, override: SigningRule.Override?
    ) throws {
        guard let producer = configuration.producer else { return nil }
        let chain = ChainStore(store)
        let genesis =
            try chain.canonicalHash(0)
            ?? GenesisState.commit(configuration.genesis, into: chain, networkID: configuration.networkID).hash
        var rule = try SigningRule(key: producer, configuration.rules, chain)
        rule.override = override
        let id = Keccak256.hash(Array("\(producer) \(genesis) \(configuration.genesis.config.chainID)".utf8))
        try self.init(
            rule, id: Hex.encode(id.bytes.prefix(6)), store: store, database: store.directoryPath,
            in: directories, optional: optional, unixTime: UInt64(clamping: time(nil)))
    }

    /// Reads and locks the files, applies the rule, and writes the result to the store and to every directory.
    ///
    /// - Parameters:
    ///   - id: identifies the validator and its chain.
    ///   - database: the directory of the store, if it has one.
    ///   - optional: a further directory, which may be read-only.
    package init(
        _ rule: SigningRule, id: String, store: any KeyValueStore, database: String?, in directories: [String],
        optional: String? = nil, unixTime: UInt64
    ) throws {
        let name = SignedHeightFile.namePrefix + id
        let marker = database.map { $0 + Self.rollbackMarker }
        for directory in directories { try Folder.make(directory) }
        let required = Set(directories.map { UserPath($0).resolvingLinks })
        let all = required.union(optional.map { [UserPath($0).resolvingLinks] } ?? []).sorted()
        for directory in all {
            // Release 0.4.0 put the key file's name, or `validator`, before the name.
            let names = Set(Folder.names(in: directory).filter { $0.hasSuffix(name) } + [name])
            files += try names.sorted().compactMap { try SignedHeightFile("\(directory)/\($0)") }
        }
        var rule = rule
        rule.isRestored = marker.map { access($0, F_OK) == 0 } ?? false
        record = try rule.record(from: SigningRecord.read(from: store), files.map(\.copy), unixTime: unixTime)
        self.database = database ?? "-"
        // A node that doesn't sign holds no lock, and leaves the marker for its next start.
        guard !record.isLocked else {
            files.removeAll { $0.copy.access != .locked }
            try record.write(to: store, and: nil)
            return
        }
        let paths = try all.compactMap { directory in
            do { return try keep("\(directory)/\(name)") } catch let error as FileError {
                if case .exists(let path) = error { throw SignedHeightError(locked: path) }
                guard required.contains(directory) else { return nil }
                throw SignedHeightError(unrecorded: "\(error)")
            }
        }
        try record.write(to: store, and: self)
        files.removeAll { $0.copy.access == .writable && !paths.contains($0.path) && unlink($0.path) == 0 }
        if let marker, rule.isRestored, unlink(marker) != 0 { throw FileError(errno, marker) }
    }

    /// Creates the file unless it exists, and returns its path.
    private mutating func keep(_ path: String) throws -> String {
        let found = files.first { $0.path == path }
        if found?.copy.access == .readOnly { throw FileError.failed(path: path, reason: "it is read-only") }
        if found == nil { files.append(try SignedHeightFile.create(path, record.signed, database: database)) }
        return path
    }

    package func write(_ signed: SignedHeight) throws(StorageError) {
        for file in files where file.copy.access == .writable {
            do { try file.write(signed, database: database) } catch { throw .failed(reason: "\(error)") }
        }
    }
}
