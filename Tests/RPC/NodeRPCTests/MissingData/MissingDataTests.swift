import StarlingBlocks
import StarlingEngineAPI
import StarlingEngines
import StarlingEthCrypto
import StarlingEthWire
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingPrimitives
import StarlingSansIO
import StarlingStorage
import Testing

@testable import StarlingEthNode
@testable import StarlingGossip
@testable import StarlingNodeRPC
@testable import StarlingSync

@Suite("A failed read or a missing record is an error, never an answer, a verdict or a penalty")
struct MissingDataTests {
    private static let now = Instant(unixSeconds: 1_800_000_000)
    private static let counter = TestContract.counter.address

    @Test(.timeLimit(.minutes(10)), arguments: [1, 2] as [UInt64])
    func singleFaults(seed: UInt64) async throws {
        var chain = try await ProbedChain(seed: seed)
        let workers = Workers(WorkLimits())
        try await checkCalls(&chain, workers)
        try await checkFilters(&chain, workers)
        await workers.stop()
        try await checkEngine(&chain)
        try await checkResponses(&chain)
        try await checkBlocksOfPeers(&chain)
        try await checkTransactions(&chain)
        print("seed \(seed): \(chain.hits.unreadable) failed reads, \(chain.hits.missing) missing records")
        #expect(chain.hits.unreadable > 0 && chain.hits.missing > 0)
    }

    // MARK: JSON-RPC

    private static func dispatcher(_ node: TestNode, _ workers: Workers) -> Dispatcher {
        let context = RPCContext(node: node, workers: workers, now: { now }, methods: RPCMethod.all + RPCMethod.engine)
        return Dispatcher(context: context, unavailable: [:])
    }

    private static func call(_ method: String, _ parameters: String, _ dispatcher: Dispatcher) async throws
        -> ProbedChain.Outcome
    {
        let request = #"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#
        let text = try #require(await dispatcher.answer(to: Array(request.utf8), for: .loopback)?.bytes())
        let response = try JSONReader.read(text)
        guard let message = response["error"]?["message"]?.string else {
            return .answer([String(decoding: try #require(response["result"]).encoded, as: UTF8.self)])
        }
        let isOwn = response["error"]?["code"] == .number("-32603") || message.contains("\(DamagedStore.error)")
        return isOwn || message.contains("is damaged") ? .failure : .refusal(message)
    }

    private func calls(about block: Block) -> [(method: String, parameters: String)] {
        let number = #""0x\#(String(block.number, radix: 16))""#
        let hash = #""\#(block.hash)""#
        let transaction = #""\#(block.transactions[1].hash)""#
        // Only the first transaction reads the counter from the store.
        let first = #""\#(block.transactions[0].hash)""#
        let call = #"{"to":"\#(TestContract.forwarder.address)"}"#
        return [
            ("eth_getBlockByNumber", "\(number),true"), ("eth_getBlockByHash", "\(hash),false"),
            ("eth_getHeaderByNumber", number), ("eth_getBlockTransactionCountByNumber", number),
            ("eth_getUncleCountByBlockNumber", number), ("eth_getBlockReceipts", number),
            ("eth_getTransactionByHash", transaction), ("eth_getRawTransactionByHash", transaction),
            ("eth_getTransactionReceipt", transaction), ("starling_transactionStatus", transaction),
            ("eth_getTransactionByBlockNumberAndIndex", #"\#(number),"0x1""#),
            ("eth_getLogs", #"{"blockHash":\#(hash)}"#),
            ("eth_getBalance", #""\#(Self.counter)",\#(number)"#), ("eth_getCode", #""\#(Self.counter)",\#(number)"#),
            ("eth_getStorageAt", #""\#(Self.counter)","0x0",\#(number)"#),
            ("eth_getProof", #""\#(Self.counter)",["0x0"],\#(number)"#),
            ("debug_storageRangeAt", #"\#(number),0,"\#(Self.counter)","0x00",10"#),
            // This code returns BLOCKHASH(NUMBER - 3).
            ("eth_call", #"{"data":"0x600343034060005260206000f3"},\#(number)"#), ("eth_call", "\(call),\(number)"),
            ("eth_createAccessList", "\(call),\(number)"),
            ("eth_simulateV1", #"{"blockStateCalls":[{"calls":[\#(call)]}]},\#(number)"#),
            ("debug_getRawHeader", number), ("debug_getRawBlock", number), ("debug_getRawReceipts", number),
            ("debug_traceTransaction", transaction), ("debug_traceTransaction", first),
            ("debug_traceTransaction", #"\#(first),{"tracer":"prestateTracer"}"#),
            ("trace_replayTransaction", #"\#(first),["trace","vmTrace","stateDiff"]"#), ("trace_block", number),
            ("engine_getPayloadBodiesByHashV2", "[\(hash)]"),
            ("engine_getPayloadBodiesByRangeV2", #"\#(number),"0x3""#),
        ]
    }

    private func checkCalls(_ chain: inout ProbedChain, _ workers: Workers) async throws {
        let side = #""\#(chain.abandoned[1].hash)""#
        let others = [
            ("eth_blockNumber", ""), ("eth_maxPriorityFeePerGas", ""), ("eth_feeHistory", #""0x4","latest",[50]"#),
            ("eth_getBlockByNumber", #""latest",false"#), ("eth_getBlockByNumber", #""finalized",false"#),
            ("eth_getBlockByNumber", #""earliest",false"#), ("eth_getBlockByNumber", #""0x100",false"#),
            ("eth_getTransactionCount", #""\#(DevAccounts.address(0))","pending""#),
            ("eth_estimateGas", #"{"to":"\#(Self.counter)"}"#), ("eth_getLogs", #"{"fromBlock":"0x0"}"#),
            ("eth_getLogs", #"{"fromBlock":"0x0","toBlock":"0x7","address":"\#(TestContract.payer.address)"}"#),
            ("eth_getLogs", #"{"fromBlock":"0x47"}"#), ("eth_getBlockByHash", "\(side),true"),
            ("eth_getStorageAt", #""\#(Self.counter)","0x0",\#(side)"#),
            ("trace_filter", #"{"fromBlock":"0x47","toBlock":"0x49"}"#),
        ]
        let node = chain.node
        for (method, parameters) in calls(about: chain.blocks[3]) + calls(about: chain.blocks[75]) + others {
            try await chain.check("\(method)(\(parameters))") {
                let dispatcher = Self.dispatcher(node, workers)
                return { try await Self.call(method, parameters, dispatcher) }
            }
        }
    }

    /// One filter is far behind, and the other is on the abandoned branch.
    private func checkFilters(_ chain: inout ProbedChain, _ workers: Workers) async throws {
        let node = chain.node
        let store = chain.store
        for earlier in chain.earlier {
            for (method, parameters) in [("eth_newFilter", "{}"), ("eth_newBlockFilter", "")] {
                try await chain.check("\(method), across \(chain.abandoned.map(\.hash))") {
                    let dispatcher = Self.dispatcher(node, workers)
                    let later = store.content
                    store.content = earlier
                    defer { store.content = later }
                    guard case .answer(let id) = try await Self.call(method, parameters, dispatcher) else {
                        return { .failure }
                    }
                    return { try await Self.call("eth_getFilterChanges", id.joined(), dispatcher) }
                }
            }
        }
    }

    // MARK: The Engine API

    private static func updater(_ node: TestNode) throws -> ChainUpdater {
        let config = node.genesis.config
        var importer = ChainImporter(
            chain: node.chain, config: config, rules: try #require(CliqueRules(chainConfig: config)),
            executor: EVMExecutor())
        importer.hasTrustedSource = true
        importer.stateRecovery = .download
        let tip = ChainTip(head: try #require(try node.chain.head()), finality: Finalities())
        return ChainUpdater(importer: importer, tip: tip, now: now)
    }

    /// Performs the steps of a call like `Engine`, but on this thread.
    private static func perform(_ first: EngineStep, _ memory: inout PayloadMemory, _ updater: ChainUpdater)
        -> ProbedChain.Outcome
    {
        var step = first
        while true {
            switch step {
            case .useMemory(let next): step = next(&memory)
            case .read(let next): step = (try? next(updater.importer.chain)) ?? .internalError("")
            case .readInvalidChains(let next): step = next([], &memory)
            case .request(let request, let next): step = next(updater.perform(request).response)
            case .follow: return .answer(["follow"])
            case .respond(let status, _): return .answer(["\(status)"])
            case .invalidForkchoice(let why): return .answer([why])
            case .internalError: return .failure
            }
        }
    }

    private func checkEngine(_ chain: inout ProbedChain) async throws {
        let procedures = EngineProcedures(executor: EVMExecutor())
        var steps = (chain.unknown + [chain.blocks[3], chain.head]).map { block in
            ("newPayload(\(block.hash) on \(block.header.parentHash))", procedures.newPayload(HandedBlock(block)))
        }
        for head in [chain.head, chain.abandoned[1], chain.blocks[71]] {
            let state = ForkchoiceState(head: head.hash, safe: chain.blocks[70].hash, finalized: chain.blocks[65].hash)
            steps.append(("\(state)", procedures.forkchoiceUpdated(state)))
        }
        let node = chain.node
        for (name, step) in steps {
            try await chain.check(name) {
                let updater = try Self.updater(node)
                var memory = PayloadMemory()
                return { Self.perform(step, &memory, updater) }
            }
        }
    }

    // MARK: Peers

    private func checkResponses(_ chain: inout ProbedChain) async throws {
        let store = chain.node.chain
        let hashes = (chain.blocks[70...] + chain.abandoned).map(\.hash)
        let headers = [
            HeadersRequest(from: .number(68), limit: 20), HeadersRequest(from: .number(3), limit: 5, skip: 7),
            HeadersRequest(from: .hash(chain.abandoned[1].hash), limit: 5, skip: 1, isReverse: true),
        ]
        let messages: [EthMessage] =
            headers.map { .getBlockHeaders(requestID: 1, $0) }
            + [.getBlockBodies(requestID: 1, hashes), .getReceipts(requestID: 1, hashes)]
        for message in messages {
            try await chain.check("\(message)", mayBeShort: true) {
                {
                    let items: [ArraySlice<UInt8>]? =
                        switch ChainServer(store).answer(to: message, version: .eth69) {
                        case .blockHeaders(_, let list): list.items()
                        case .blockBodies(_, let list): list.items()
                        case .receipts(_, let list): try list.decoded().map { $0.flatMap(\.consensusEncoding)[...] }
                        default: nil
                        }
                    return .answer(try #require(items).map { Hex.encode($0) })
                }
            }
        }
        let account = Keccak256.hash(Self.counter)
        let code = try #require(try store.state(after: chain.head.hash).account(account)).codeHash
        let requests = [chain.head, chain.blocks[3]].map(\.header.stateRoot).flatMap { (root) -> [SnapRequest] in
            [
                .accounts(root: root, origin: .zero, limit: SnapRequest.lastHash, bytes: 400),
                .slots(
                    root: root, accounts: [account], origin: UInt256.one.bigEndian, limit: SnapRequest.lastHash,
                    bytes: 400),
                .nodes(root: root, paths: [[[]], [account.bytes, []]], bytes: 4_000),
            ]
        }
        for request in requests + [SnapRequest.codes([code], bytes: 400)] {
            try await chain.check("\(request)", mayBeShort: true) {
                {
                    let response = try StateServer(store).response(to: request, id: 1, maxBytes: 4_000)
                    guard case .response(_, _, let items) = response else { return .failure }
                    // 0xc0 is an empty list.
                    return .answer(items.allSatisfy { $0 == 0xc0 } ? [] : [Hex.encode(items)])
                }
            }
        }
    }

    /// Valid blocks and bodies. An error that blames the sender would be an answer.
    private func checkBlocksOfPeers(_ chain: inout ProbedChain) async throws {
        let node = chain.node
        for block in chain.unknown {
            try await chain.check("the import of a child of \(block.header.parentHash)") {
                let updater = try Self.updater(node)
                return {
                    let failure = updater.importBlocks([block], known: ImportKnowledge()).outcome.failure
                    return failure?.error.cause == .local ? .failure : .answer(["\(String(describing: failure))"])
                }
            }
        }
        let blocks = chain.blocks[1...4]
        try await chain.check("the check of downloaded bodies") {
            {
                let request = RecordDownloader.Request(blocks: blocks.map(\.id))
                let checked = try? RecordCheck.run(.bodies(EncodedList(blocks.map(\.body))), request, node.chain)
                return checked.map { .answer(["\($0.isValid)", "\($0.rest)"]) } ?? .failure
            }
        }
        try await chain.check("the state's block after a job") {
            let job = ChainJob(
                updater: try Self.updater(node), genesis: node.genesis, networkID: 1, senders: [], unreadSenders: [])
            return {
                var state = StateCatchUp(job.head.id, head: job.head)
                state.chainChanged(job.run(.closeGap(1..<1)).state, head: job.head, isNew: false, isReorganized: false)
                return .answer(["\(state.planned(head: job.head))"])
            }
        }
    }

    /// A transaction that is mined, and one that is valid.
    private func checkTransactions(_ chain: inout ProbedChain) async throws {
        let node = chain.node
        let mined = chain.blocks[3].transactions[0]
        for transaction in [mined, chain.unknown[0].transactions[0]] {
            try await chain.check("the admission of \(transaction.hash)") {
                let head = try #require(try node.chain.head())
                let entry = Admission.Entry(
                    transaction: PooledTransaction(transaction), origin: .journal(ticket: 0, index: 0))
                let job = AdmissionJob(
                    store: node.chain, config: node.genesis.config, head: head, rules: node.look(\.pool.head),
                    accounts: WorldState.accounts, executor: EVMExecutor(), verifier: nil, entries: [(entry, nil)])
                return {
                    let verdict = job.run().checked[0].verdict
                    if case .rejected(let error, _) = verdict, error.isTemporary { return .failure }
                    return .answer(["\(verdict)"])
                }
            }
        }
        try await chain.check("the status of a local transaction whose nonce is used") {
            let item = LocalTransactions.Superseded(pooled: PooledTransaction(mined), sender: DevAccounts.address(0))
            let pool = node.look(\.pool)
            var local = LocalTransactions()
            local.track(mined, sender: item.sender, now: Self.now)
            return {
                SupersededLookup([item], recent: [], store: node.chain).apply(to: &local, pool: pool)
                guard local.takeSuperseded().isEmpty else { return .failure }
                return .answer(["\(String(describing: local.status(of: mined.hash, in: pool)))"])
            }
        }
    }
}
