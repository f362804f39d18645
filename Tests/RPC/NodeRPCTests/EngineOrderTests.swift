import Foundation
import StarlingBlocks
import StarlingEthNode
import StarlingExecution
import StarlingJSONRPC
import StarlingPrimitives
import Synchronization
import Testing

@testable import StarlingEngineAPI
@testable import StarlingNodeRPC

/// Executes transfers, but none while it is closed.
private final class GatedExecutor: BlockExecutor {
    let isClosed = Atomic(false)
    let isWaiting = Atomic(false)

    func apply(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, gasUsed: UInt64,
        config: ChainConfig
    ) throws(ExecutionError) -> Receipt {
        while isClosed.load(ordering: .acquiring) {
            isWaiting.store(true, ordering: .releasing)
            Thread.sleep(forTimeInterval: 0.005)
        }
        return try TransferExecutor().apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
    }

    func check(
        _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext, config: ChainConfig
    ) throws(ExecutionError) {
        try TransferExecutor().check(transaction, on: &state, in: context, config: config)
    }
}

extension EngineTests {
    /// Each call has a connection of its own.
    @Test(.timeLimit(.minutes(1)), arguments: [false, true])
    func callsWaitForTheImportThatIsUnderWay(isChild: Bool) async throws {
        let genesis = Self.shanghai
        var blocks: [Block] = []
        try await withEngine(genesis, executor: TransferExecutor()) { builder in
            _ = try await builder.call("eth_sendRawTransaction", EthMethodTests.send(EthMethodTests.transfer()))
            let first = try GenesisState.block(of: genesis).hash
            // The first payload of each request is empty, so one that is fetched too soon lacks the transfer.
            for seconds in UInt64(1)... {
                let block = try await grow(builder, on: first, genesis.timestamp + seconds)
                guard !block.transactions.isEmpty else { continue }
                blocks = [block, try await grow(builder, on: block.hash, block.header.timestamp + 1)]
                break
            }
        }
        let executor = GatedExecutor()
        let parent = Self.payload(blocks[0])
        let method = isChild ? "engine_newPayloadV2" : "engine_forkchoiceUpdatedV2"
        let choice = "\(Self.state(blocks[0].hash)),\(Self.attributes(blocks[1].header.timestamp))"
        let parameters = isChild ? Self.payload(blocks[1]) : choice
        try await withEngine(genesis, executor: executor) { client in
            executor.isClosed.store(true, ordering: .releasing)
            defer { executor.isClosed.store(false, ordering: .releasing) }
            let imported = Task { try await client.status("engine_newPayloadV2", parent) }
            while !executor.isWaiting.load(ordering: .acquiring) { try await Task.sleep(for: .milliseconds(5)) }
            let later = Task { try await client.call(method, parameters) }
            // Other methods don't wait, and give the second call the time to arrive.
            for _ in 0..<20 { #expect(try await client.call("eth_blockNumber", "")["result"] == "0x0") }
            executor.isClosed.store(false, ordering: .releasing)
            let result = try await later.value["result"]
            #expect((result?["payloadStatus"] ?? result)?["status"] == "VALID")
            #expect(isChild || result?["payloadId"]?.string != nil)
            #expect(try await imported.value == "VALID")
        }
    }

    @Test func attributesOfVersion4NeedATargetGasLimit() throws {
        var config = Self.shanghai.config
        config.amsterdamTime = 0
        let fields = Self.attributes(1).dropLast() + #","parentBeaconBlockRoot":"\#(Hash32.zero)","slotNumber":"0x1""#
        func check(_ more: String) throws -> Result<UInt64?, RPCError> {
            let json = try JSONReader.read(Array((fields + more + "}").utf8))
            return EngineVersions.attributes(json, version: 4, config: config).map(\.targetGasLimit)
        }
        #expect(try check(#","targetGasLimit":"0x10""#).get() == 16)
        #expect(throws: RPCError.invalidPayloadAttributes("missing target gas limit")) { try check("").get() }
    }
}
