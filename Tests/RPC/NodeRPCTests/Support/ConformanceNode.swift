import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeRPC
import StarlingNodeRecord
import StarlingPeerBook
import StarlingPrimitives
import StarlingRLP
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors
import Testing

@testable import StarlingEthNode
@testable import StarlingNodeCore

/// A node with the test chain of ethereum/execution-apis, which its own EVM has executed from the first block on: from Frontier to Amsterdam,
/// with proof of work at its beginning.
struct ConformanceNode: TestNodeAccess {
    let profile: NodeProfile
    let chain: ChainStore
    private var node: NodeSnapshot

    /// Where the tests are; nil where nobody said so.
    static let folder = ProcessInfo.processInfo.environment["TEST_STARLING_RPC_TESTS"]

    init() throws {
        let vectors = "12-january-2027"
        let genesis = try GenesisFile.load(try TestVectors.url("\(vectors)/rpc-genesis.json").path)
        chain = ChainStore(MemoryStore())
        let first = try GenesisState.commit(genesis, into: chain)
        var blocks: [Block] = []
        var reader = RLPReader(try TestVectors.data("\(vectors)/rpc-chain.rlp")[...])
        while !reader.isAtEnd { blocks.append(try Block(from: &reader)) }
        let rules = FollowRules(genesis.config).forTrustedSource
        let importer = ChainImporter(
            chain: chain, config: genesis.config, rules: rules, executor: EVMExecutor())
        let time = Instant(unixSeconds: try #require(blocks.last).header.timestamp)
        let outcome = importer.importBlocks(blocks, now: time)
        if let failure = outcome.failure { Issue.record("\(failure.error)") }

        profile = NodeProfile(
            clientID: "starling/test", config: genesis.config, networkID: genesis.config.chainID,
            genesisHash: first.hash, executor: EVMExecutor(), isSealing: false, period: nil)
        let start = Instant(nanoseconds: 0)
        node = NodeSnapshot(
            NodeStatus(peerCount: 0, startedAt: start, record: try TestNode.record()), takenAt: start, unixTime: start)
        node.sockets.listening = Endpoint(ip: .unspecified, port: 30303)
        let head = try #require(try chain.head())
        #expect(head.hash == blocks.last?.hash)
        node.chain = ChainSnapshot(status: ChainStatus(head: head, pendingCount: 0, queuedCount: 0, sync: nil))
    }

    func snapshot() async throws(RPCError) -> NodeSnapshot { node }

    func submit(_ transaction: PooledTransaction) async throws(RPCError) -> Hash32 { transaction.hash }
    func pooledTransaction(_ hash: Hash32) async -> Transaction? { nil }
    func dropOnReorganization(_ hashes: [Hash32]) async throws(RPCError) { throw .failed("this node has no pool") }

    func pooledBlobs(_ hashes: Set<Hash32>, version: UInt8) async -> [Hash32: ProvenBlob] { [:] }
    func nextNonce(of address: Address) async -> UInt64? { nil }
    func pool() async -> PoolContent { PoolContent(pending: [], queued: []) }
    func addPeer(_ node: NodeReference) async throws(RPCError) {}
    func removePeer(_ id: NodeID) async throws(RPCError) {}
}
