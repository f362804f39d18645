import StarlingBlocks
import StarlingDevChain
import StarlingExecution
import StarlingPrimitives
import StarlingTestVectors
import Testing

@testable import StarlingEngineAPI
@testable import StarlingJSONRPC
@testable import StarlingNodeRPC

@Suite("Null counts as absent")
struct NullArgumentTests {
    private static let account: String = "'\(DevelopmentFixture.alice)'"
    private static let filter: String = "blockHash fromBlock toBlock address topics"
    private static let transaction: String =
        "gas gasLimit gasPrice maxFeePerGas maxPriorityFeePerGas maxFeePerBlobGas value nonce chainId data input "
        + "accessList blobVersionedHashes authorizationList type blobs commitments proofs"
    private static let blockOverrides: String =
        "number time gasLimit feeRecipient difficulty prevRandao baseFeePerGas blobBaseFee beaconRoot withdrawals"
    private static let traceOptions: String =
        "tracer tracerConfig timeout overrides enableMemory disableStack disableStorage enableReturnData limit "
        + "blockOverrides stateOverrides txIndex"

    /// Replaces `*` by a null member for each field.
    private static func fill(_ template: String, nulls fields: String) -> String {
        let members = fields.split(separator: " ").map { "'\($0)':null" }.joined(separator: ",")
        return template.replacing("*", with: members).replacing(",}", with: "}").replacing("'", with: "\"")
    }

    /// A method reads its arguments only through this subscript, so it can't tell null from an omitted argument.
    @Test func optionalArgumentsOfEveryMethod() throws {
        for method in RPCMethod.all + RPCMethod.development + RPCMethod.engine {
            let isOptional = method.parameters.map { $0.hasSuffix("?") }
            let arguments = try RPCArguments(isOptional.map { $0 ? JSON.null : JSON.bool(true) }, of: method)
            let isAbsent: [Bool] = isOptional.indices.map { if case .none = arguments[$0] { true } else { false } }
            #expect(isAbsent == isOptional, "\(method.name)")
        }
    }

    @Test func optionalFieldsOfReads() async throws {
        try await DevelopmentFixture.run { chain in
            try await chain.install("60015f5fa1")
            let hash = try await chain.send()
            let block = try #require(try await chain.block()["hash"]?.string)
            let (account, call) = (Self.account, DevelopmentFixture.request())
            let rows: [(methods: String, template: String, fields: String)] = [
                ("eth_getLogs", "{*}", Self.filter),
                ("eth_getLogs", "{'blockHash':'\(block)',*}", "fromBlock toBlock address topics"),
                ("eth_getProof", "\(account),null,{'blockNumber':'0x1',*}", "blockHash requireCanonical"),
                ("eth_getBalance", "\(account),{'blockHash':'\(block)',*}", "blockNumber requireCanonical"),
                ("eth_call", "{*}", "from to"),
                (
                    "eth_call eth_estimateGas eth_createAccessList debug_traceCall",
                    DevelopmentFixture.request(",*") + ",'latest'", Self.transaction
                ),
                ("eth_fillTransaction eth_signTransaction", DevelopmentFixture.request(",*"), Self.transaction),
                ("eth_call", "{'accessList':[{'address':\(account),*}]}", "storageKeys"),
                ("eth_call", "\(call),null,{*}", "\(DevelopmentFixture.contract)"),
                (
                    "eth_call eth_estimateGas eth_createAccessList", "\(call),null,{\(account):{*}}",
                    "nonce code balance state stateDiff movePrecompileToAddress"
                ),
                ("eth_call eth_estimateGas", "\(call),null,null,{*}", Self.blockOverrides),
                ("eth_simulateV1", "{'blockStateCalls':[{*}]}", "blockOverrides stateOverrides calls"),
                ("eth_simulateV1", "{'blockStateCalls':[{}],*}", "traceTransfers validation returnFullTransactions"),
                ("debug_traceCall", "\(call),'latest',{*}", Self.traceOptions),
                ("trace_filter", "{*}", "fromBlock toBlock fromAddress toAddress after count mode"),
                ("trace_call", DevelopmentFixture.request(",*") + ",null,null,null,null", Self.transaction),
                (
                    "debug_traceTransaction", "'\(hash)',{'tracer':'flatCallTracer','tracerConfig':{*}}",
                    "convertParityErrors includePrecompiles"
                ),
                ("debug_traceBlockByHash debug_intermediateRoots", "'\(block)',{*}", Self.traceOptions),
                (
                    "debug_traceTransaction", "'\(hash)',{'tracer':'callTracer','tracerConfig':{*}}",
                    "onlyTopCall withLog"
                ),
                (
                    "debug_traceTransaction", "'\(hash)',{'tracer':'prestateTracer','tracerConfig':{*}}",
                    "diffMode disableCode disableStorage includeEmpty"
                ),
            ]
            for (methods, template, fields) in rows {
                for method in methods.split(separator: " ").map(String.init) {
                    let expected = try await chain.call(method, Self.fill(template, nulls: ""))
                    #expect(try await chain.call(method, Self.fill(template, nulls: fields)) == expected, "\(method)")
                }
            }
        }
    }

    @Test func optionalFieldsOfFiltersAndWrites() async throws {
        try await DevelopmentFixture.run { chain in
            try await chain.install("60015f5fa1")
            let id = try await chain.text("eth_newFilter", Self.fill("{*}", nulls: Self.filter))
            try await chain.send(Self.fill(",*", nulls: Self.transaction))
            #expect(try await chain.call("eth_getFilterChanges", "'\(id)'").array?.count == 1)
            try await StreamClient.webSocket(port: chain.client.http.port) { (stream) async throws in
                for (subject, fields) in [("logs", Self.filter), ("transactionReceipts", "transactionHashes")] {
                    #expect(try await stream.subscribe(Self.fill("'\(subject)',{*}", nulls: fields)).hasPrefix("0x"))
                }
            }
            try await chain.call("evm_mine", Self.fill("{*}", nulls: "blocks timestamp"))
            #expect(try await chain.head("number") == 2)
            try await chain.call("anvil_reset", Self.fill("{*}", nulls: "forking jsonRpcUrl blockNumber"))
            #expect(try await chain.head("number") == 0)
        }
    }

    @Test func optionalFieldsOfTheEngineAPI() async throws {
        var genesis = EngineTests.shanghai
        genesis.config.shanghaiTime = nil
        try await EngineTests().withEngine(genesis, executor: EVMExecutor()) { client in
            let head = try #require(
                try await client.call("eth_getBlockByNumber", #""0x0",null"#)["result"]?["hash"]?.string)
            let choice = Self.fill(
                "{'headBlockHash':'\(head)','safeBlockHash':'\(head)','finalizedBlockHash':'\(head)'},"
                    + "{'timestamp':'0x65600000','prevRandao':'\(head)','suggestedFeeRecipient':\(Self.account),*}",
                nulls: "withdrawals parentBeaconBlockRoot slotNumber targetGasLimit")
            let id = try #require(
                try await client.call("engine_forkchoiceUpdatedV1", choice)["result"]?["payloadId"]?.string)
            let built = try #require(try await client.call("engine_getPayloadV1", "\"\(id)\"")["result"]?.encoded)
            let payload = Self.fill(
                String(decoding: built.dropLast(), as: UTF8.self) + ",*}",
                nulls: "withdrawals blobGasUsed excessBlobGas slotNumber blockAccessList")
            #expect(try await client.status("engine_newPayloadV1", payload) == "VALID")
        }
    }
}
