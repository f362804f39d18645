import Foundation
import StarlingBlocks
import StarlingEngines
import StarlingEthCrypto
import StarlingEthNode
import StarlingExecution
import StarlingGenesis
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeCore
import StarlingPrimitives
import StarlingRuntime
import StarlingSansIO
import StarlingStorage
import StarlingTestVectors
import StarlingTrie
import Testing

@testable import StarlingEngineAPI
@testable import StarlingEthRPC
@testable import StarlingNodeRPC

/// A consensus client that talks to a node on sockets.
@Suite("The Engine API")
struct EngineTests {
    struct Client {
        let http: HTTPClient
        let secret: EngineSecret
        let node: RunningNode

        func call(_ method: String, _ parameters: String) async throws -> JSON {
            try await send(#"{"jsonrpc":"2.0","id":1,"method":"\#(method)","params":[\#(parameters)]}"#)
        }

        func token() throws -> String {
            let key = try #require([UInt8](hex: secret.hex))
            return EngineSecretTests.token(#"{"iat":\#(Int(Date().timeIntervalSince1970))}"#, key: key)
        }

        func send(_ body: String) async throws -> JSON {
            let reply = try await http.post(
                Array(body.utf8),
                headers: [("Content-Type", "application/json"), ("Authorization", "Bearer \(try token())")])
            try #require(reply.status == 200, "\(reply.text)")
            return try JSONReader.read(reply.body)
        }

        /// The status that the node gives a payload or a head.
        func status(_ method: String, _ parameters: String) async throws -> String? {
            let answer = try await call(method, parameters)
            let result = answer["result"]
            return (result?["payloadStatus"] ?? result)?["status"]?.string
                ?? answer["error"].map { String(decoding: ($0["code"] ?? .null).encoded, as: UTF8.self) }
        }
    }

    /// Runs a node that follows what a consensus client says.
    func withEngine(
        _ genesis: Genesis, executor: (any BlockExecutor)?, blobVerifier: (any BlobVerifier)? = nil,
        _ body: (Client) async throws -> Void
    ) async throws {
        var chain = EthConfiguration(
            genesis: genesis, networkID: genesis.config.chainID,
            consensus: try #require(Follow(genesis: genesis, key: nil)), executor: executor)
        chain.trust = .nobody
        chain.blobVerifier = blobVerifier
        var node = NodeConfiguration(
            key: DevAccounts.nodeKey(0), clientID: "starling/v1.2.3/test", advertisedIP: .loopback, udpPort: 0,
            tcpPort: 0)
        node.discoveryEnabled = false
        var configuration = NodeServiceConfiguration(node: node)
        configuration.bindHost = "127.0.0.1"
        let service = NodeService(configuration: configuration, store: MemoryStore(), hosts: [chain])
        try await service.start()
        let secret = EngineSecret.random()
        let running = try await RunningNode(service)
        let server = RPCServer(engineOf: running, secret: secret, port: 0)
        let port = try await server.start()
        do {
            try await body(Client(http: HTTPClient(port: port), secret: secret, node: running))
        } catch {
            await server.stop()
            await service.stop()
            throw error
        }
        await server.stop()
        await service.stop()
    }

    private static let zero = Hash32.zero.description

    static func state(_ head: Hash32, safe: Hash32 = .zero, finalized: Hash32 = .zero) -> String {
        #"{"headBlockHash":"\#(head)","safeBlockHash":"\#(safe)","finalizedBlockHash":"\#(finalized)"}"#
    }

    static func payload(_ block: Block) -> String {
        String(decoding: JSON.payload(block).encoded, as: UTF8.self)
    }

    /// The payloads of a real chain with contracts. A node that doesn't execute them never says VALID.
    @Test(.enabled(if: TestVectors.isPresent, "no vectors"), .timeLimit(.minutes(10)), arguments: [false, true])
    func payloadsOfOthers(areExecuted: Bool) async throws {
        let folder = "02-geth-ethtest"
        let genesis = try GenesisFile.parse(try TestVectors.data("\(folder)/genesis.json"), file: "genesis").genesis
        // The tool that made the file has written the only execution request in base64.
        let request =
            "AXQ17TCotK6wh3zvDG6M/+g064ZfuRfP3A0lty1Vz5TbMo4WKbf0/eLDDNrPhztmRBb3agx/fMUMn3Kjy4S+iBRM3pElgA0AAAAAAAA="
        let text = try TestVectors.text("\(folder)/newpayload.json.gz").replacing(
            request, with: "0x" + Hex.encode(try #require(Data(base64Encoded: request))))
        let calls = try #require(try JSONReader.read(Array(text.utf8)).array)
        let choice = try TestVectors.text("\(folder)/headfcu.json")
        try await withEngine(genesis, executor: areExecuted ? EVMExecutor() : nil) { client in
            // Without its ancestors a block has to wait.
            let last = String(decoding: try #require(calls.last).encoded, as: UTF8.self)
            #expect(try await client.send(last)["result"]?["status"]?.string == "SYNCING")
            #expect(try await client.send(choice)["result"]?["payloadStatus"]?["status"]?.string == "SYNCING")
            #expect(try await client.call("eth_blockNumber", "")["result"]?.string == "0x0")
            var statuses: [String: Int] = [:]
            for start in stride(from: 1, to: calls.count, by: 100) {
                let batch = JSON.array(Array(calls[start..<min(start + 100, calls.count)]))
                let answers = try await client.send(String(decoding: batch.encoded, as: UTF8.self))
                for answer in answers.array ?? [] {
                    statuses[answer["result"]?["status"]?.string ?? "\(answer)", default: 0] += 1
                }
            }
            #expect(statuses == (areExecuted ? ["VALID": 600] : ["SYNCING": 1, "ACCEPTED": 599]))
            let chosen = try await client.send(choice)["result"]?["payloadStatus"]?["status"]?.string
            #expect(chosen == (areExecuted ? "VALID" : "SYNCING"))
            #expect(try await client.call("eth_blockNumber", "")["result"]?.string == "0x258")
            let bodies = try await client.call("engine_getPayloadBodiesByRangeV1", #""0x256","0x10""#)["result"]?.array
            #expect(bodies?.count == 3 && bodies?.last?["withdrawals"]?.array?.count == 1)
            #expect(
                try await client.call("engine_getPayloadBodiesByHashV2", #"["\#(Self.zero)"]"#)["result"]
                    == .array([.null]))
        }
    }

    static var shanghai: Genesis {
        var genesis = Genesis.devnet(timestamp: 1_700_000_000)
        genesis.config.clique = nil
        genesis.config.shanghaiTime = 0
        genesis.config.terminalTotalDifficulty = .zero
        (genesis.extraData, genesis.difficulty) = ([], .zero)
        let contract = GenesisAccount(balance: 1, code: [0])
        genesis.setAlloc(genesis.alloc + [GenesisAllocation(address: contractAddress, account: contract)])
        return genesis
    }
    private static let contractAddress = Address(filledWith: 0xcc)

    static func attributes(_ timestamp: UInt64) -> String {
        #"{"timestamp":"0x\#(String(timestamp, radix: 16))","prevRandao":"\#(Hash32(filledWith: 7))","#
            + #""suggestedFeeRecipient":"\#(Address(filledWith: 8))","withdrawals":"#
            + #"[{"index":"0x0","validatorIndex":"0x1","address":"\#(Address(filledWith: 9))","amount":"0x5"}]}"#
    }

    /// Has a block built on another one, and adds it.
    func grow(_ client: Client, on parent: Hash32, _ timestamp: UInt64) async throws -> Block {
        let chosen = try await client.call(
            "engine_forkchoiceUpdatedV2", "\(Self.state(parent)),\(Self.attributes(timestamp))")
        let id = try #require(chosen["result"]?["payloadId"]?.string, "\(chosen)")
        #expect(try await client.status("engine_getPayloadV3", #""\#(id)""#) == "-38005")
        let built = try #require(
            try await client.call("engine_getPayloadV2", #""\#(id)""#)["result"]?["executionPayload"])
        let payload = try ExecutionPayload(built)
        let block = try payload.block(ExecutionPayload.Companions())
        #expect(try await client.status("engine_newPayloadV2", Self.payload(block)) == "VALID")
        return block
    }

    @Test(.timeLimit(.minutes(1))) func callsOfAnotherForkFailTheHealthCheck() async throws {
        let first = try GenesisState.block(of: Self.shanghai)
        try await withEngine(Self.shanghai, executor: EVMExecutor()) { client in
            for (version, remedy) in [(3, "--override.cancun"), (6, "doesn't implement"), (2, nil)] {
                _ = try await client.call("engine_newPayloadV\(version)", Self.payload(first))
                let node = try await client.node.snapshot()
                let reasons = HealthCheck(node, try #require(node.chain), now: node.unixTime).reasons.joined()
                #expect(reasons.contains(remedy ?? "engine_newPayload") == (remedy != nil), "\(reasons)")
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func payloadsOfTransfers() async throws {
        let genesis = Self.shanghai
        let first = try GenesisState.block(of: genesis)
        let start = genesis.timestamp
        try await withEngine(genesis, executor: EVMExecutor()) { client in
            let transfer = EthMethodTests.transfer()
            let sent = try await client.call("eth_sendRawTransaction", EthMethodTests.send(transfer))
            #expect(sent["result"]?.string == transfer.hash.description)
            let one = try await grow(client, on: first.hash, start + 12)
            #expect(one.transactions == [transfer] && one.body.withdrawals?.count == 1)
            #expect(try await client.call("eth_blockNumber", "")["result"]?.string == "0x0")
            let two = try await grow(client, on: one.hash, start + 24)
            let other = try await grow(client, on: first.hash, start + 25)
            for head in [two, other, two] {
                #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(head.hash)) == "VALID")
                let latest = try await client.call("eth_getBlockByNumber", #""latest",false"#)
                #expect(latest["result"]?["hash"]?.string == head.hash.description)
            }
            // A safe or finalized block must be an ancestor of the head.
            #expect(
                try await client.status("engine_forkchoiceUpdatedV2", Self.state(two.hash, safe: other.hash))
                    == "-38002")
            let final = Self.state(two.hash, safe: one.hash, finalized: one.hash)
            #expect(try await client.status("engine_forkchoiceUpdatedV2", final) == "VALID")
            #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(first.hash)) == "VALID")
            #expect(
                try await client.call("eth_blockNumber", "")["result"]?.string == "0x2",
                "older than the finalized block")
            // A branch that leaves the finalized block is followed, if the call itself is consistent.
            #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(other.hash)) == "VALID")
            let finalized = try await client.call("eth_getBlockByNumber", #""finalized",false"#)
            #expect(finalized["result"]?["hash"]?.string == first.hash.description)
            #expect(try await client.status("engine_forkchoiceUpdatedV2", final) == "VALID")

            try await checkRefusals(client, on: two)
        }
    }

    @Test(.timeLimit(.minutes(1))) func aRejectedForkchoiceChangesNothing() async throws {
        let (first, start) = (try GenesisState.block(of: Self.shanghai), Self.shanghai.timestamp)
        try await withEngine(Self.shanghai, executor: EVMExecutor()) { client in
            let other = try await grow(client, on: first.hash, start + 13)
            let one = try await grow(client, on: first.hash, start + 12)
            let two = try await grow(client, on: one.hash, start + 24)
            #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(two.hash)) == "VALID")
            for state in [
                Self.state(other.hash, finalized: one.hash), Self.state(other.hash, safe: Hash32(filledWith: 1)),
                Self.state(one.hash, safe: two.hash, finalized: one.hash),
            ] {
                #expect(try await client.status("engine_forkchoiceUpdatedV2", state) == "-38002")
                #expect(try await client.call("eth_blockNumber", "")["result"]?.string == "0x2")
                #expect(try await client.call("eth_getBlockByNumber", #""finalized",false"#)["error"] != nil)
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func aSideBranchGrowsWhileTheHeadMoves() async throws {
        let (first, start) = (try GenesisState.block(of: Self.shanghai), Self.shanghai.timestamp)
        var branches: [[Block]] = [[first], [first]]
        try await withEngine(Self.shanghai, executor: EVMExecutor()) { client in
            for side in 0...1 {
                for number in 1...6 as ClosedRange<UInt64> {
                    let parent = branches[side][Int(number) - 1].hash
                    branches[side].append(try await grow(client, on: parent, start + 12 * number + UInt64(side)))
                }
            }
        }
        try await withEngine(Self.shanghai, executor: EVMExecutor()) { client in
            for number in 1...6 {
                for branch in branches {
                    let status = try await client.status("engine_newPayloadV2", Self.payload(branch[number]))
                    #expect(status == "VALID")
                }
                let head = branches[number < 5 ? 0 : 1][number].hash
                #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(head)) == "VALID")
            }
        }
    }

    @Test(.timeLimit(.minutes(1))) func theGasLimitStaysUnlessTheConsensusClientHasATarget() async throws {
        var genesis = Self.shanghai
        genesis.gasLimit = 60_000_000
        let first = try GenesisState.block(of: genesis)
        try await withEngine(genesis, executor: EVMExecutor()) { client in
            #expect(try await grow(client, on: first.hash, genesis.timestamp + 12).header.gasLimit == 60_000_000)
            let attributes = Self.attributes(genesis.timestamp + 12).dropLast() + #","targetGasLimit":"0x3938701"}"#
            let chosen = try await client.call("engine_forkchoiceUpdatedV2", "\(Self.state(first.hash)),\(attributes)")
            let id = try #require(chosen["result"]?["payloadId"]?.string)
            let built = try await client.call("engine_getPayloadV2", #""\#(id)""#)["result"]?["executionPayload"]
            #expect(built?["gasLimit"]?.string == "0x3938701")
        }
    }

    @Test func aSilentConsensusClientAndARejectedTokenAreReportedEveryFiveMinutes() {
        var watch = ConsensusClientWatch()
        var times: [String: [Int]] = [:]
        for second in stride(from: 0, through: 400, by: 5) {
            for warning in watch.warnings(silence: .seconds(second), rejection: .invalidToken, uptime: .seconds(second))
            {
                times[warning.contains("--jwt-secret") ? "token" : "silence", default: []].append(second)
            }
        }
        #expect(times == ["token": [0, 300], "silence": [60, 360]])
    }

    /// The chain has no contracts that blocks call, so blocks of Cancun take no EVM.
    @Test(.timeLimit(.minutes(1))) func payloadsOfCancun() async throws {
        var genesis = Self.shanghai
        genesis.config.cancunTime = 0
        genesis.config.blobSchedule = ["cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)]
        let first = try GenesisState.block(of: genesis)
        let root = Hash32(filledWith: 3)
        let attributes = Self.attributes(genesis.timestamp + 12).dropLast() + #","parentBeaconBlockRoot":"\#(root)"}"#
        try await withEngine(genesis, executor: EVMExecutor()) { client in
            let transfer = EthMethodTests.transfer()
            _ = try await client.call("eth_sendRawTransaction", EthMethodTests.send(transfer))
            let chosen = try await client.call(
                "engine_forkchoiceUpdatedV3", "\(Self.state(first.hash)),\(attributes)")
            let id = try #require(chosen["result"]?["payloadId"]?.string, "\(chosen)")
            #expect(try await client.status("engine_getPayloadV4", #""\#(id)""#) == "-38005")
            let built = try #require(try await client.call("engine_getPayloadV3", #""\#(id)""#)["result"])
            #expect(built["blobsBundle"]?["blobs"]?.array == [] && built["shouldOverrideBuilder"] == .bool(false))
            // The transfer's tip.
            #expect(built["blockValue"]?.string == "0x1319718a5000")
            let payload = try #require(built["executionPayload"])
            let companions = ExecutionPayload.Companions(blobHashes: [], parentBeaconBlockRoot: root)
            let block = try ExecutionPayload(payload).block(companions)
            #expect(block.transactions == [transfer] && block.header.parentBeaconBlockRoot == root)
            let parameters = #"\#(Self.payload(block)),[],"\#(root)""#
            #expect(try await client.status("engine_newPayloadV3", parameters) == "VALID")
        }
    }

    private struct AnyBlob: BlobVerifier {
        func verdict(on sidecar: BlobSidecar) -> BlobVerdict { .valid }
        func cells(of blob: ArraySlice<UInt8>) -> [UInt8] { Array(blob + blob) }
    }

    @Test(.timeLimit(.minutes(1)), arguments: [false, true]) func blobsOfThePool(isOsaka: Bool) async throws {
        var genesis = Self.shanghai
        genesis.config.cancunTime = 0
        genesis.config.blobSchedule = ["cancun": BlobParameters(target: 3, max: 6, baseFeeUpdateFraction: 3_338_477)]
        if isOsaka { (genesis.config.pragueTime, genesis.config.osakaTime) = (0, 0) }
        let blobs = (1...2 as ClosedRange<UInt8>).map { [UInt8](repeating: $0, count: BlobSidecar.bytesPerBlob) }
        let commitments = (1...2 as ClosedRange<UInt8>).map { [UInt8](repeating: $0, count: 48) }
        let proofs = (0..<(isOsaka ? 256 : 2)).map { [UInt8](repeating: UInt8($0), count: 48) }
        let hashes = commitments.map { BlobSidecar.versionedHash(of: $0) }
        let transaction = BlobTransaction(
            chainID: genesis.config.chainID, nonce: 0, maxPriorityFeePerGas: 1_000_000_000,
            maxFeePerGas: 10_000_000_000,
            gasLimit: 21_000, to: Address(), maxFeePerBlobGas: 1, blobHashes: hashes
        ).signed(by: DevAccounts.key(0))
        let pooled = try PooledTransaction(
            transaction, version: isOsaka ? 1 : 0, blobs: blobs, commitments: commitments, proofs: proofs)
        try await withEngine(genesis, executor: nil, blobVerifier: AnyBlob()) { client in
            let sent = try await client.call("eth_sendRawTransaction", #""0x\#(Hex.encode(pooled.encoded))""#)
            #expect(sent["result"]?.string == transaction.hash.description, "\(sent)")
            func get(_ version: Int, _ hashes: [Hash32]) async throws -> JSON {
                let list = hashes.map { "\"\($0)\"" }.joined(separator: ",")
                return try await client.call("engine_getBlobsV\(version)", "[\(list)]")
            }
            let known = [hashes[1], hashes[0]]
            let proofs = isOsaka ? [proofs[128...], proofs[..<128]] : [proofs[1...], proofs[..<1]]
            let expected = zip([blobs[1], blobs[0]], proofs).map { (blob, proofs) -> JSON in
                let proofs = proofs.map { JSON.data($0) }
                return .object([
                    JSON.Member("blob", .data(blob)),
                    isOsaka ? JSON.Member("proofs", .array(proofs)) : JSON.Member("proof", proofs[0]),
                ])
            }
            let first = try await get(1, known + [.zero])
            #expect(isOsaka ? first["error"]?["code"] == -38005 : first["result"] == .array(expected + [.null]))
            #expect(try await get(2, known)["result"] == (isOsaka ? .array(expected) : .null))
            #expect(try await get(2, known + [.zero])["result"] == .null)
            #expect(try await get(3, [.zero] + known)["result"] == (isOsaka ? .array([.null] + expected) : .null))
            // The first and the last of the cells that are the blob itself.
            let (mask, places) = ("0x01000000000000800000000000000000", [0, 63])
            let cells = try await client.call("engine_getBlobsV4", #"["\#(hashes[1])","\#(Hash32())"],"\#(mask)""#)
            let some: JSON = [
                "blob_cells": .array(places.map { .data(blobs[1][$0 * 2048..<($0 + 1) * 2048]) }),
                "proofs": .array(places.map { .data(proofs[0][isOsaka ? 128 + $0 : 1]) }),
            ]
            #expect(cells["result"] == (isOsaka ? .array([some, .null]) : .null))
        }
    }

    private func checkRefusals(_ client: Client, on parent: Block) async throws {
        let next = try await grow(client, on: parent.hash, parent.header.timestamp + 12)
        func changed(_ transactions: [Transaction] = [], _ change: (inout Header) -> Void) -> Block {
            var header = next.header
            change(&header)
            return Block(
                header: header, body: BlockBody(transactions: transactions, withdrawals: next.body.withdrawals))
        }
        // The state root is wrong, and so are all blocks on top.
        let false1 = changed { $0.stateRoot = Hash32(filledWith: 1) }
        let false2 = changed { ($0.parentHash, $0.number) = (false1.hash, next.number + 1) }
        for block in [false1, false2] {
            let answer = try await client.call("engine_newPayloadV2", Self.payload(block))["result"]
            #expect(
                answer?["status"]?.string == "INVALID" && answer?["latestValidHash"]?.string == parent.hash.description)
            #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(block.hash)) == "INVALID")
        }
        let otherHash = Self.payload(next).replacing(next.hash.description, with: parent.hash.description)
        #expect(try await client.status("engine_newPayloadV2", otherHash) == "INVALID")
        // The header says that a call of a contract has no effect.
        let call = EthMethodTests.transfer(nonce: 1, to: Self.contractAddress)
        let idle = changed([call]) { $0.transactionsRoot = OrderedTrie.root(of: [call.encoded]) }
        #expect(try await client.status("engine_newPayloadV2", Self.payload(idle)) == "INVALID")
        var header = next.header
        header.parentHash = Hash32(filledWith: 4)
        let orphan = Block(header: header, body: next.body)
        #expect(try await client.status("engine_newPayloadV2", Self.payload(orphan)) == "SYNCING")

        let state = Self.state(parent.hash)
        let early = Self.attributes(parent.header.timestamp)
        #expect(try await client.status("engine_forkchoiceUpdatedV2", "\(state),\(early)") == "-38003")
        #expect(try await client.status("engine_forkchoiceUpdatedV1", "\(state),\(early)") == "-32602")
        #expect(try await client.status("engine_forkchoiceUpdatedV3", "\(state),\(early)") == "-38003")
        #expect(try await client.status("engine_newPayloadV1", Self.payload(next)) == "-32602")
        #expect(try await client.status("engine_newPayloadV3", Self.payload(next)) == "-32602")
        #expect(try await client.status("engine_getPayloadV2", #""0x0200000000000000""#) == "-38001")
        #expect(try await client.status("engine_forkchoiceUpdatedV2", Self.state(.zero)) == "INVALID")
    }

    /// Executes no transaction before `open` was called.
    private final class Gate: BlockExecutor {
        private let condition = DispatchSemaphore(value: 0)

        func open() { condition.signal() }

        func apply(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
            gasUsed: UInt64, config: ChainConfig
        ) throws(ExecutionError) -> Receipt {
            condition.wait()
            defer { condition.signal() }
            return try EVMExecutor().apply(transaction, on: &state, in: context, gasUsed: gasUsed, config: config)
        }

        func check(
            _ transaction: RecoveredTransaction, on state: inout WorldState, in context: BlockContext,
            config: ChainConfig
        ) throws(ExecutionError) {
            try EVMExecutor().check(transaction, on: &state, in: context, config: config)
        }
    }

    @Test("nothing waits for the building of a payload: there is an empty one meanwhile", .timeLimit(.minutes(1)))
    func slowTransactions() async throws {
        let genesis = Self.shanghai
        let first = try GenesisState.block(of: genesis)
        let gate = Gate()
        defer { gate.open() }
        try await withEngine(genesis, executor: gate) { client in
            let transfer = EthMethodTests.transfer()
            _ = try await client.call("eth_sendRawTransaction", EthMethodTests.send(transfer))
            func build(_ seconds: UInt64) async throws -> Block {
                let chosen = try await client.call(
                    "engine_forkchoiceUpdatedV2",
                    "\(Self.state(first.hash)),\(Self.attributes(genesis.timestamp + seconds))")
                let id = try #require(chosen["result"]?["payloadId"]?.string, "\(chosen)")
                let payload = try await client.call("engine_getPayloadV2", #""\#(id)""#)["result"]?["executionPayload"]
                return try ExecutionPayload(try #require(payload)).block(ExecutionPayload.Companions())
            }
            let empty = try await build(12)
            #expect(empty.transactions.isEmpty)
            #expect(try await client.status("engine_newPayloadV2", Self.payload(empty)) == "VALID")
            gate.open()
            #expect(try await build(13).transactions == [transfer])
        }
    }

    /// All that a block of Osaka has, with contracts that are created, called by blocks, and fail.
    @Test(.timeLimit(.minutes(1))) func payloadsOfOsaka() async throws {
        var genesis = Self.shanghai
        genesis.begin(with: .osaka)
        let first = try GenesisState.block(of: genesis)
        let root = Hash32(filledWith: 3)
        try await withEngine(genesis, executor: EVMExecutor()) { client in
            // It returns no code; the other one has an unknown instruction.
            for (nonce, code) in ([[0x5f, 0x5f, 0xf3], [0x0c]] as [[UInt8]]).enumerated() {
                let creation = EthMethodTests.transfer(
                    nonce: UInt64(nonce), to: nil, value: .zero, gasLimit: 100_000, data: code)
                let sent = try await client.call("eth_sendRawTransaction", EthMethodTests.send(creation))
                #expect(sent["result"]?.string == creation.hash.description)
            }
            let attributes =
                Self.attributes(genesis.timestamp + 12).dropLast() + #","parentBeaconBlockRoot":"\#(root)"}"#
            let chosen = try await client.call("engine_forkchoiceUpdatedV3", "\(Self.state(first.hash)),\(attributes)")
            let id = try #require(chosen["result"]?["payloadId"]?.string, "\(chosen)")
            let built = try #require(try await client.call("engine_getPayloadV5", #""\#(id)""#)["result"])
            let payload = try #require(built["executionPayload"])
            #expect(payload["transactions"]?.array?.count == 2 && built["executionRequests"]?.array == [])
            let text = String(decoding: payload.encoded, as: UTF8.self)
            #expect(try await client.status("engine_newPayloadV4", #"\#(text),[],"\#(root)",[]"#) == "VALID")
            let hash = try #require(payload["blockHash"]?.string.flatMap { Hash32(hex: $0.dropFirst(2)) })
            #expect(try await client.status("engine_forkchoiceUpdatedV3", Self.state(hash)) == "VALID")
            let receipts = try await client.call("eth_getBlockByNumber", #""latest",false"#)
            #expect(receipts["result"]?["hash"]?.string == hash.description)
        }
    }

    @Test func theOtherMethods() async throws {
        try await withEngine(Self.shanghai, executor: nil) { client in
            let names = try #require(try await client.call("engine_exchangeCapabilities", "[]")["result"]?.array)
            #expect(
                names.contains(.string("engine_newPayloadV5"))
                    && !names.contains(.string("engine_exchangeCapabilities")))
            let version = try await client.call("engine_getClientVersionV1", "{}")["result"]?.array?.first
            #expect(version?["version"]?.string == "v1.2.3" && version?["commit"]?.string?.count == 10)
            #expect(try await client.status("admin_peers", "") == "-32601")
            #expect(try await client.http.post("{}").status == 401)
            // The same over WebSocket.
            let handshake = "GET / HTTP/1.1\r\n" + StreamClient.handshake.map { $0 + "\r\n" }.joined() + "\r\n"
            #expect(try await client.http.send(Array(handshake.utf8)).status == 401)
            let token = "Authorization: Bearer \(try client.token())"
            let answer = try await StreamClient.webSocket(port: client.http.port, adding: [token]) {
                try await $0.call("engine_getClientVersionV1", "{}")
            }
            #expect(answer["result"]?.array?.count == 1)
        }
    }
}

extension FixedBytes {
    fileprivate init(filledWith byte: UInt8) {
        self = Self([UInt8](repeating: byte, count: Self.byteCount)) ?? .zero
    }
}
