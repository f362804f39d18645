import Foundation
import StarlingBlocks
import StarlingGenesis
import StarlingTestIO
import StarlingTestVectors
import Testing

/// A copy of a data folder that an earlier release has written, with what that release said of it.
final class OldFolder {
    /// The folder of the samples.
    static let all = TestVectors.repository.appendingPathComponent("Tests/Support/Formats")

    /// What the release answered by JSON-RPC before it was stopped.
    struct Facts: Decodable {
        let head: String
        let number: UInt64
        /// Balance and nonce after the head.
        let accounts: [String: [String]]
        /// The balance of the second account after some earlier blocks.
        let earlier: [String: String]
        let contract: String
        let code: String
        /// Of some transactions: the hash of the block, the index in it, and the gas used until then.
        let receipts: [String: [String]]
        /// The block number and log index of each log, by its first topic.
        let logs: [String: [[Int]]]?
        /// The value of the contract's slot 0 after each block, from the genesis block on.
        let storage: [UInt8]?
    }

    private let directory = TemporaryDirectory()
    let path: String
    let genesis: Genesis
    let facts: Facts

    init(_ name: String) throws {
        let url = URL(fileURLWithPath: directory.path("copy"))
        try FileManager.default.copyItem(at: Self.all.appendingPathComponent(name), to: url)
        path = url.path
        genesis = try GenesisFile.load(path + "/genesis.json")
        facts = try JSONDecoder().decode(
            Facts.self, from: Data(contentsOf: url.appendingPathComponent("expected.json")))
    }
}
