import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingEthRuntime
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingSansIO

@testable import StarlingEthNode

/// A node's blocks from block 1 on, and its copy of the record.
struct Database: Hashable {
    struct Block: Hashable {
        let id: Int
        let timestamp: UInt64
        let signers: Set<Int>
    }

    var blocks: [Block] = []
    var record: SigningRecord?

    var head: SigningRule.Head { .init(number: UInt64(blocks.count), timestamp: blocks.last?.timestamp ?? 0) }
}

/// A validator's machine. The rule, the gate and the files are the real ones, and are driven as `EthNode` drives them.
final class Machine {
    static let keys: [PublicKey] = (0..<16).map { DevAccounts.signerKey($0).publicKey }
    private static let addresses: [Address] = keys.map(\.address)
    private static let node: NodeConfiguration = .init(
        key: DevAccounts.nodeKey(0), clientID: "", udpPort: 0, tcpPort: 0)

    let key: Int
    var dataDirectory: String
    /// The directory with the key file.
    var keyDirectory: String
    var heightDirectory: String?
    var isFinalAtOnce: Bool = true
    /// Whether a node reports that another one with this node's ID is connected to it.
    var isRefused: Bool = false
    var blocks: [Database.Block] = []
    private var store: MemoryStore = .init()
    private var files: SignedHeightFiles?
    /// Nil while the node is stopped.
    private(set) var gate: SigningGate?

    init(key: Int, dataDirectory: String, keyDirectory: String) {
        self.key = key
        self.dataDirectory = dataDirectory
        self.keyDirectory = keyDirectory
    }

    var head: SigningRule.Head { Database(blocks: blocks).head }
    var warning: String? { gate?.warning(head: head.number) }
    var database: Database { get throws { Database(blocks: blocks, record: try SigningRecord.read(from: store)) } }
    var marker: String { dataDirectory + SignedHeightFiles.rollbackMarker }

    /// The paths at which the node looks for records.
    var recordPaths: [String] {
        [dataDirectory, keyDirectory, heightDirectory].compactMap { $0.map { $0 + "/signed-height-test" } }
    }

    /// The same paths, unless a record has the name that release 0.4.0 gave it beside a former key file.
    var existingPaths: [String] { recordPaths.map { access(Self.renamed($0), F_OK) == 0 ? Self.renamed($0) : $0 } }

    static func renamed(_ path: String) -> String { path.replacing("/signed-height", with: "/former.signed-height") }

    /// Replaces the database, as `db restore` does; nil deletes it.
    func install(_ database: Database?) throws {
        store = MemoryStore()
        blocks = database?.blocks ?? []
        try database?.record?.write(to: store, and: nil)
        if database == nil { unlink(marker) } else { markRolledBack() }
    }

    func markRolledBack() { close(creat(marker, 0o644)) }

    /// As `starling node`, it throws unless a record can be written outside the data directory.
    ///
    /// - Parameter otherKey: a key to use in place of the machine's own.
    func start(at time: UInt64, override: SigningRule.Override? = nil, otherKey: Int? = nil) throws {
        stop()
        let signer = otherKey ?? key
        var rule = SigningRule(key: Self.addresses[signer], head: head) { [blocks] in
            blocks[Int($0) - 1].signers.contains(signer)
        }
        rule.override = override
        files = try SignedHeightFiles(
            rule, id: otherKey.map { "other\($0)" } ?? "test", store: store, database: dataDirectory,
            in: [dataDirectory, heightDirectory ?? keyDirectory], optional: keyDirectory, unixTime: time)
        gate = SigningGate(
            try SigningRecord.read(from: store), Self.node, isFinalAtOnce: isFinalAtOnce, head: head.number,
            now: Instant(unixSeconds: time))
    }

    func stop() {
        files = nil
        gate = nil
    }

    /// Shows the gate the heads of the connected peers.
    func observe(peers: [Int], at time: UInt64) throws {
        var view = view(peers: peers, at: time)
        if isRefused { view.witnesses = [Self.keys[15].nodeID] }
        _ = gate?.update(view)
        if gate?.takeWriteRequest() == true { try runJob(height: nil, signable: nil) }
    }

    func resume(peers: [Int], at time: UInt64, isForced: Bool = false) throws -> SigningStatus.Outcome? {
        let view = view(peers: peers, at: time)
        let outcome = gate?.resume(view, isForced: isForced).outcome
        try observe(peers: peers, at: time)
        return outcome
    }

    /// Builds or validates the next block, after which the engine signs it.
    func sign(at time: UInt64) throws {
        try runJob(height: head.number + 1, signable: Self.header(head.number + 1, time))
    }

    func importBlock(_ block: Database.Block, at time: UInt64) throws {
        blocks.append(block)
        gate?.inspect(Self.header(head.number, block.timestamp), now: Instant(unixSeconds: time), unixTime: time) { _ in
            block.signers.contains(key)
        }
        try runJob(height: head.number, signable: nil)
    }

    func seeConflict(_ block: SigningRule.Head, at time: UInt64) {
        gate?.inspect(conflicting: block, now: Instant(unixSeconds: time), unixTime: time)
    }

    private func runJob(height: UInt64?, signable: Header?) throws {
        let written = try gate?.nextWrite?.perform(height: height, in: store, and: files)
        gate?.jobCompleted(written: written, signable: signable, head: head.number)
    }

    private func view(peers: [Int], at time: UInt64) -> SigningGate.View {
        SigningGate.View(
            head: head, peers: peers.map { .init(key: Self.keys[0], head: UInt64($0), isAhead: $0 > blocks.count) },
            now: Instant(unixSeconds: time), unixTime: time)
    }

    private static func header(_ number: UInt64, _ timestamp: UInt64) -> Header {
        var header = Header()
        header.number = number
        header.timestamp = timestamp
        return header
    }
}
