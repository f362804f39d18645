import Foundation
import StarlingBlocks
import StarlingEthCrypto
import StarlingExecution
import StarlingGenesis
import StarlingHistory
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingTestIO
import Testing

@testable import StarlingNodeCommands

/// An open copy of a data directory in Tests/Support/Formats/2-history.
struct OldHistory {
    static let source = OldFolder.all.appendingPathComponent("2-history")

    /// The values that the release reported over JSON-RPC and in its logs.
    struct Facts: Decodable {
        /// The canonical chain, from the genesis block on.
        let blocks: [BlockFacts]
        let contract: String
        let code: String
        /// The values of the contract's first slots at the head.
        let slots: [UInt8]
        /// The name under which the history was published.
        let name: String
        /// The CID of each published file, by file name.
        let cids: [String: String]
        /// The indices of the holder's shards.
        let shards: [Int]
    }

    struct BlockFacts: Decodable {
        let hash: String
        /// The contract's balance after the block.
        let balance: String
        let transactions: [TransactionFacts]
    }

    struct TransactionFacts: Decodable {
        let hash: String
        let from: String
        let cumulativeGasUsed: UInt64
        let topics: [String]
    }

    let path: String
    let chain: ChainStore
    let facts: Facts
    /// The hash of the contract's address.
    let contract: Hash32

    var directory: HistoryDirectory { HistoryDirectory(dataDirectory: path) }

    /// Runs `body` on a temporary copy of a node's data directory.
    static func open(_ node: String, _ body: (OldHistory) throws -> Void) throws {
        let facts = try JSONDecoder().decode(
            Facts.self, from: Data(contentsOf: source.appendingPathComponent("expected.json")))
        let contract = Keccak256.hash(try #require(Address(hex: facts.contract)).bytes)
        let directory = TemporaryDirectory()
        let copy = URL(fileURLWithPath: directory.path("copy"))
        try FileManager.default.copyItem(at: source.appendingPathComponent(node), to: copy)
        let folder = ChainFolder(path: copy.path + "/chain", columns: DatabaseCommand.Target.columns, say: { _ in })
        let store = try #require(try folder.open(isStopped: { false }))
        defer { store.close() }
        let chain = ChainStore(store)
        try GenesisState.commit(try GenesisFile.load(source.path + "/genesis.json"), into: chain)
        try body(OldHistory(path: copy.path, chain: chain, facts: facts, contract: contract))
    }
}
