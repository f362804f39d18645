import Foundation
import StarlingBlocks
import StarlingDevP2P
import StarlingEthWire
import StarlingExecution
import StarlingKeyValue
import StarlingPrimitives
import StarlingRocksStore
import StarlingStorage
import StarlingSync

/// Responses to peers that sync, from the request to the compressed message, with a real database.
///
/// The bound is the compression alone, which no server can do without.
enum ServingFigures {
    private static let blockCount = 1_000
    private static let transfersPerBlock = 40

    static func all() throws -> [Figure] {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("starling-bench-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let store = try RocksStore.open(path: folder, columns: ChainStore.columns)
        defer { store.close() }
        let chain = ChainStore(store)
        let hashes = try fill(chain)
        let server = ChainServer(chain)
        var figures: [Figure] = []
        let requests: [(String, (Int) -> EthMessage)] = [
            ("192 headers", { .getBlockHeaders(requestID: 1, HeadersRequest(from: .number(UInt64($0)), limit: 192)) }),
            ("64 bodies", { .getBlockBodies(requestID: 1, Array(hashes[$0..<$0 + 64])) }),
            ("64 receipts", { .getReceipts(requestID: 1, Array(hashes[$0..<$0 + 64])) }),
        ]
        for (name, request) in requests {
            let answers = (0..<10).compactMap { server.answer(to: request($0 * 64), version: .eth69) }
            guard answers.count == 10 else { throw BenchFailure.unexpected("no response") }
            let timings = race(
                [
                    { count in
                        for index in 0..<count {
                            guard let answer = server.answer(to: request(index % 10 * 64), version: .eth69) else {
                                continue
                            }
                            keep(OutboundMessage(answer, version: .eth69, capability: 0))
                        }
                    },
                    { count in
                        for index in 0..<count {
                            keep(OutboundMessage(answers[index % 10], version: .eth69, capability: 0))
                        }
                    },
                ])
            figures.append(
                Figure("serving", name, timings[0], besides: "encoding and compression", timings[1], unit: "us"))
        }
        return figures
    }

    private static func fill(_ chain: ChainStore) throws -> [Hash32] {
        let transactions = (0..<transfersPerBlock).map { index in
            DynamicFeeTransaction(
                chainID: 1, nonce: UInt64(index), maxPriorityFeePerGas: 1_000_000_000, maxFeePerGas: 100_000_000_000,
                gasLimit: 21_000, to: DevAccounts.address(1 + index % 9), value: 1
            ).signed(by: DevAccounts.key(0))
        }
        let log = Log(address: DevAccounts.address(1), topics: [.zero, .zero], data: [UInt8](repeating: 1, count: 32))
        let receipts = transactions.indices.map {
            Receipt(type: 2, status: .succeeded, cumulativeGasUsed: UInt64($0 + 1) * 21_000, logs: [log])
        }
        var hashes: [Hash32] = []
        var parent = Hash32.zero
        var batch = WriteBatch()
        for number in 0..<blockCount {
            var header = Header()
            (header.number, header.parentHash, header.gasLimit) = (UInt64(number), parent, 30_000_000)
            header.baseFeePerGas = 1_000_000_000
            let block = Block(header: header, body: BlockBody(transactions: transactions))
            parent = block.hash
            hashes.append(parent)
            batch.put(block: block, receipts: receipts, totalDifficulty: 1)
            batch.putCanonical(block)
        }
        batch.putHead(parent)
        try chain.store.write(batch, durable: true)
        return hashes
    }
}
