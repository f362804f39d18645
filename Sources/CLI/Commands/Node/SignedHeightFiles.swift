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
import Storage

/// The files with the highest block that a validator may have signed: one in its data directory, and one beside its key, which
/// outlives that directory. Each holds a decimal number, and is locked while the node runs.
struct SignedHeightFiles: SignedHeightStore {
    /// The file in a database's directory that marks it as restored or rewound.
    static let rollbackMarker: String = "/ROLLED-BACK"
    /// All numbers have the same width, so that one write within a sector replaces the previous one.
    private static let digits: Int = 20

    private var files: [(path: String, lock: FileLock)] = []
    private(set) var warnings: [String] = []

    /// Opens the files, and decides whether the validator must wait before it signs. Returns nil for other nodes.
    init?(_ setup: NodeSetup, _ options: SealingOptions, keyPath: String?, _ store: any KeyValueStore) throws {
        guard let producer = setup.chain.producer else { return nil }
        let chain = ChainStore(store)
        let genesis =
            try chain.canonicalHash(0)
            ?? GenesisState.commit(setup.chain.genesis, into: chain, networkID: setup.chain.networkID).hash
        let identity = "\(producer) \(genesis)"
        try open(setup.folder + "/" + Self.name(for: identity))
        if let directory = options.heightDirectory.map(UserPath.expandingTilde) {
            try Folder.make(directory)
            try open(directory + "/validator." + Self.name(for: identity))
        } else if let keyPath, !["-", "/dev/stdin"].contains(keyPath) {
            open(besideKey: UserPath.expandingTilde(keyPath), identity, setup.chain.genesis.config)
        }

        let marker = setup.chainFolder + Self.rollbackMarker
        let isRestored = FileManager.default.fileExists(atPath: marker)
        let head = try chain.head()
        let validators = head.flatMap { try? setup.chain.rules.producers(after: $0, chain: chain) }?.all ?? []
        let record = try SigningRecord.reconcile(
            store, with: self, isRestored: isRestored,
            isAlone: validators.count <= 1 && !setup.node.node.hasConfiguredPeers,
            newestBlock: options.resumeBlock)
        if isRestored { try FileManager.default.removeItem(atPath: marker) }
        guard let block = options.resumeBlock, let head else { return }
        let effect =
            record.awaited == .unneeded
            ? "could fork the chain after another restore; remove it before the next start"
            : "has no effect, because the head is block \(head.number)"
        warnings.append("\(Standstill.resumeOption) \(block) \(effect)")
    }

    private static func name(for identity: String) -> String {
        DataDirectory.signedHeightPrefix + Hex.encode(Keccak256.hash(Array(identity.utf8)).bytes.prefix(6))
    }

    private mutating func open(besideKey path: String, _ identity: String, _ config: ChainConfig) {
        // One key may serve several networks whose genesis blocks are equal.
        let settings = config.initialSections.flatMap { name, section in section.values.map { "\(name).\($0)=\($1)" } }
        let network = [identity, "\(config.chainID)", "\(config.clique?.period ?? 0)"] + settings.sorted()
        do throws(FileError) {
            try open(path + "." + Self.name(for: network.joined(separator: " ")))
        } catch {
            warnings.append(
                "\(error), so this validator wouldn't notice the loss of its data directory; set --miner.height-dir to a directory on another volume"
            )
        }
    }

    private mutating func open(_ path: String) throws(FileError) {
        guard let lock = try FileLock(path) else {
            return warnings.append(
                "another running node uses this validator key, and has locked \(path); stop one of the two")
        }
        try AtomicFile.sync(path)
        files.append((path, lock))
    }

    func read() throws(StorageError) -> UInt64 {
        var highest: UInt64 = 0
        for (path, _) in files {
            let text = try? String(contentsOfFile: path, encoding: .utf8)
            guard text != "" else { continue }
            guard let text, text.count == Self.digits + 1, let height = UInt64(text.dropLast()) else {
                throw .failed(
                    reason:
                        "\(path) is damaged; let the node catch up without its validator key, and then delete the file")
            }
            highest = max(highest, height)
        }
        return highest
    }

    func write(_ height: UInt64) throws(StorageError) {
        let line = (String(repeating: "0", count: Self.digits) + "\(height)").suffix(Self.digits) + "\n"
        for (path, lock) in files {
            do { try lock.overwrite(with: Array(line.utf8), path: path) } catch { throw .failed(reason: "\(error)") }
        }
    }
}
