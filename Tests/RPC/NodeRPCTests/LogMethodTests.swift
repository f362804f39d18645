import StarlingBlocks
import StarlingEthCrypto
import StarlingJSONRPC
import StarlingKeyValue
import StarlingNodeRPC
import StarlingPrimitives
import StarlingStorage
import StarlingTestVectors
import Testing

@Suite("eth_getLogs")
struct LogMethodTests {
    private static let contracts = (1...3).map { Address(lastBytesOf: Keccak256.hash([UInt8($0)])) }
    private static let topics = (0x10...0x13).map { Keccak256.hash([UInt8($0)]) }

    /// Adds blocks 1 to 30 with up to three transactions each, whose logs differ in contract and topics.
    private func fill(_ chain: ChainStore) throws {
        var parent = try #require(try chain.head())
        for number in 1...30 {
            let transactions = (0..<number % 4).map { EthMethodTests.transfer(nonce: UInt64(number * 4 + $0)) }
            var receipts: [Receipt] = []
            var header = Header()
            for index in transactions.indices {
                let logs = (0...index).map { offset in
                    Log(
                        address: Self.contracts[(number + offset) % 3],
                        topics: Array(Self.topics[..<((number + index + offset) % 5)]), data: [UInt8(number)])
                }
                let receipt = Receipt(
                    type: 2, status: .succeeded, cumulativeGasUsed: UInt64(index + 1) * 21_000, logs: logs)
                header.logsBloom.formUnion(receipt.bloom)
                receipts.append(receipt)
            }
            header.number = UInt64(number)
            header.parentHash = parent.hash
            let block = Block(header: header, body: BlockBody(transactions: transactions))
            var batch = WriteBatch()
            batch.put(block: block, receipts: receipts, totalDifficulty: 1)
            batch.putCanonical(block)
            batch.putHead(block.hash)
            try chain.store.write(batch, durable: false)
            parent = try #require(try chain.head())
        }
    }

    /// The positions `[block, log index]` of the logs that a filter should find, without blooms.
    private func expected(
        _ chain: ChainStore, _ blocks: ClosedRange<UInt64>, _ matches: (Log) -> Bool
    ) throws -> [String] {
        var found: [String] = []
        for number in blocks {
            let hash = try #require(try chain.canonicalHash(number))
            let logs = (try chain.receipts(hash) ?? []).flatMap(\.logs)
            for (index, log) in logs.enumerated() where matches(log) {
                found.append("0x\(String(number, radix: 16)) 0x\(String(index, radix: 16))")
            }
        }
        return found
    }

    @Test func filtersFindWhatTheyShould() async throws {
        let node = try TestNode()
        try fill(node.chain)
        let (contract, topics) = (Self.contracts[0], Self.topics)
        let cases: [(filter: String, blocks: ClosedRange<UInt64>, matches: (Log) -> Bool)] = [
            (#"{"fromBlock": "0x1"}"#, 1...30, { _ in true }),
            (#"{}"#, 30...30, { _ in true }),
            (#"{"fromBlock": "0x5", "toBlock": "0x9", "address": "\#(contract)"}"#, 5...9, { $0.address == contract }),
            (
                #"{"fromBlock": "earliest", "address": ["\#(contract)", "\#(Self.contracts[1])"], "topics": ["\#(topics[0])"]}"#,
                1...30, { $0.address != Self.contracts[2] && $0.topics.first == topics[0] }
            ),
            (
                #"{"fromBlock": "0x1", "topics": [null, ["\#(topics[3])", "\#(topics[1])"]]}"#, 1...30,
                { $0.topics.count > 1 && $0.topics[1] == topics[1] }
            ),
            (#"{"fromBlock": "0x1", "topics": ["\#(topics[1])"]}"#, 1...30, { _ in false }),
            (#"{"fromBlock": "0x1", "topics": [null, null, null]}"#, 1...30, { $0.topics.count > 2 }),
        ]
        try await withServer(node) { (client) async throws in
            for (filter, blocks, matches) in cases {
                let answer = try await client.result("eth_getLogs", filter)
                let found = (answer.array ?? []).map { log in
                    "\(log["blockNumber"]?.string ?? "") \(log["logIndex"]?.string ?? "")"
                }
                #expect(found == (try expected(node.chain, blocks, matches)), "\(filter)")
            }
            let hash = try #require(try node.chain.canonicalHash(7))
            let one = try await client.result("eth_getLogs", #"{"blockHash": "\#(hash)"}"#)
            #expect(one.array?.count == (try expected(node.chain, 7...7) { _ in true }).count)
        }
    }

    @Test("blocks without logs aren't read, whatever the filter says")
    func emptyBlocks() async throws {
        let store = WatchedStore()
        let node = try TestNode(store: store)
        for _ in 0..<5 { try node.seal() }
        store.watch()
        try await withServer(node) { (client) async throws in
            for filter in [#"{"fromBlock": "0x0"}"#, #"{"fromBlock": "0x2", "topics": [null]}"#] {
                #expect(try await client.result("eth_getLogs", filter).array == [])
            }
        }
        let columns = store.readColumns
        #expect(columns.contains("headers") && columns.isDisjoint(with: ["bodies", "receipts"]))
    }

    @Test func wrongFiltersAreRefused() async throws {
        let node = try TestNode()
        try await withServer(node) { (client) async throws in
            for (filter, message) in [
                (#"{"fromBlock": "0x2"}"#, "invalid block range params"),
                (#"{"toBlock": "0x2"}"#, "block range extends beyond current head block"),
                (#"{"blockHash": "\#(Hash32.zero)", "toBlock": "latest"}"#, "cannot specify both"),
                (#"{"topics": [null, null, null, null, null]}"#, "exceed max topics"),
                (#"{"address": 5}"#, "string"),
            ] {
                let error = try await client.error("eth_getLogs", filter)
                #expect(error.message.contains(message), "\(filter): \(error.message)")
            }
        }
    }
}
